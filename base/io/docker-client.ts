import { Agent, type ClientRequest, type IncomingHttpHeaders, type IncomingMessage, request } from "node:http";
import { engineMinorMin, spokenMinor } from "../docker/api-version.ts";
import { EngineError, type EngineFailure } from "../docker/error.ts";
import { brokenCall } from "../docker/retryable-error.ts";
import { getErrorMessage } from "../error.ts";

/** Idle timeouts after which the engine is considered unavailable. */
export interface SilenceMax {
  /** The timeout for a ping. */
  readonly pingMs: number;
  /** The timeout for a container inspection. The engine does not respond at all while the container is busy. */
  readonly inspectMs: number;
  /** The timeout for all other calls. It is longer than any healthy engine needs. */
  readonly callMs: number;
  /** The timeout for a pull to start. The engine responds only after the registry has responded. */
  readonly pullMs: number;
}

const usualSilenceMax: SilenceMax = { pingMs: 10_000, inspectMs: 10_000, callMs: 60_000, pullMs: 300_000 };

export interface HttpRequest {
  readonly method?: "GET" | "POST" | "DELETE";
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
  /** The response is a stream that may stay idle indefinitely once it has started. */
  readonly endless?: boolean;
  /** The timeout that applies to this request. Defaults to `callMs`. */
  readonly silence?: keyof SilenceMax;
  /** If set, the call has no timeout while the engine responds to pings and this signal has not aborted. */
  readonly patience?: AbortSignal | undefined;
}

/**
 * A Docker Engine API client over a Unix socket. It uses the newest API version that both sides support, and throws
 * EngineError.
 */
export class DockerHttp {
  readonly #socketPath: string;
  readonly #silenceMax: SilenceMax;
  #minor: Promise<number> | undefined;
  readonly #agent = new Agent({ keepAlive: true, scheduling: "lifo" });

  constructor(socketPath: string, silenceMax: Partial<SilenceMax> = {}) {
    this.#socketPath = socketPath;
    this.#silenceMax = { ...usualSilenceMax, ...silenceMax };
  }

  /** Sends a request and returns the parsed JSON response. */
  async call(wanted: HttpRequest): Promise<unknown> {
    const response = await this.open(wanted);
    const text = await readAll(response);
    return text === "" ? undefined : JSON.parse(text);
  }

  /** Returns the response as a stream, which the caller must consume or destroy. */
  async open(wanted: HttpRequest): Promise<IncomingMessage> {
    const response = await this.#send(wanted, `/v1.${await this.minorVersion()}`);
    const status = response.statusCode ?? 0;
    if (status < 400) return response;
    const text = await readAll(response);
    const reason = reasonOf(text) ?? `the engine responded with status ${status}`;
    throw new EngineError(reason.includes(brokenCall) ? "away" : kindOf(status), reason);
  }

  /** Pings the engine and returns the response headers, which include its API version. */
  async ping(): Promise<IncomingHttpHeaders> {
    const response = await this.#send({ path: "/_ping", silence: "pingMs" }, "");
    await readAll(response);
    if (response.statusCode !== 200) throw new EngineError("away", "the engine is not ready");
    return response.headers;
  }

  /** Returns the negotiated API minor version. Throws a "refused" error if the engine is too old. */
  async minorVersion(): Promise<number> {
    const minor = this.#minor ?? this.#negotiate();
    this.#minor = minor;
    try {
      return await minor;
    } catch (error) {
      if (this.#minor === minor) this.#minor = undefined;
      throw error;
    }
  }

  /** Makes the next call renegotiate the API version, because the engine may have been replaced. */
  forgetVersion(): void {
    this.#minor = undefined;
  }

  close(): void {
    this.#agent.destroy();
  }

  async #negotiate(): Promise<number> {
    const headers = await this.ping();
    const minor = spokenMinor(headers["api-version"]);
    if (minor === undefined) throw new EngineError("away", "the engine is not ready");
    if (minor >= engineMinorMin) return minor;
    throw new EngineError(
      "refused",
      `the engine supports API 1.${minor}, but 1.${engineMinorMin} (Docker 20.10) or later is required`,
    );
  }

  #send(wanted: HttpRequest, prefix: string): Promise<IncomingMessage> {
    const { method = "GET", path, query, body, headers, signal, endless } = wanted;
    const payload = body === undefined ? undefined : JSON.stringify(body);
    const options = {
      socketPath: this.#socketPath,
      // Each long-lived stream gets a dedicated connection. All other calls share a pool.
      agent: endless ? false : this.#agent,
      method,
      path: `${prefix}${path}${query === undefined ? "" : `?${new URLSearchParams(query)}`}`,
      headers: {
        Host: "docker",
        ...(payload !== undefined && {
          "Content-Type": "application/json",
          "Content-Length": `${Buffer.byteLength(payload)}`,
        }),
        ...headers,
      },
      ...(signal !== undefined && { signal }),
    } as const;
    return new Promise((resolve, reject) => {
      const outgoing = request(options, (response) => {
        if (endless) outgoing.setTimeout(0);
        resolve(response);
      });
      this.#limit(outgoing, wanted);
      outgoing.on("error", (error) => reject(awayError(error)));
      outgoing.end(payload);
    });
  }

  /** Aborts the request if it is idle for too long. */
  #limit(outgoing: ClientRequest, { silence = "callMs", patience }: HttpRequest): void {
    const silenceMs = this.#silenceMax[silence];
    const hangUp = (): void => void outgoing.destroy(new Error("the engine did not respond"));
    if (patience === undefined) return void outgoing.setTimeout(silenceMs, hangUp);
    const doubt = setInterval(() => {
      if (patience.aborted) return hangUp();
      patience.addEventListener("abort", hangUp, { once: true });
      this.ping().catch(hangUp);
    }, silenceMs);
    outgoing.once("close", () => {
      clearInterval(doubt);
      patience.removeEventListener("abort", hangUp);
    });
  }
}

/** Treats any socket error as an unavailable engine. */
export function awayError(error: unknown): EngineError {
  return error instanceof EngineError ? error : new EngineError("away", getErrorMessage(error), error);
}

async function readAll(response: IncomingMessage): Promise<string> {
  try {
    const chunks: Buffer[] = [];
    for await (const chunk of response) chunks.push(chunk as Buffer); // No encoding is set, so the chunks are buffers.
    return Buffer.concat(chunks).toString();
  } catch (error) {
    throw awayError(error);
  }
}

function kindOf(status: number): EngineFailure {
  if (status === 404) return "absent";
  if (status === 409) return "conflict";
  return status === 503 ? "away" : "refused";
}

function reasonOf(text: string): string | undefined {
  try {
    return (JSON.parse(text) as { readonly message?: string }).message; // All Docker API errors have this form.
  } catch {
    return text.trim() === "" ? undefined : text.trim(); // The body is not JSON, so use the raw text.
  }
}
