import { Agent, type ClientRequest, type IncomingHttpHeaders, type IncomingMessage, request } from "node:http";
import { engineMinorMin, spokenMinor } from "../docker/api-version.ts";
import { brokenCall } from "../docker/broken-call.ts";
import { EngineError, type EngineFailure } from "../docker/error.ts";
import { getErrorMessage } from "../error.ts";

/** How long an engine may be silent before it counts as away. */
export interface SilenceMax {
  /** For a ping. */
  readonly pingMs: number;
  /** For the inspection of a container: the engine does not answer at all for one that is busy. */
  readonly inspectMs: number;
  /** For other calls. Longer than any working engine takes. */
  readonly callMs: number;
  /** Until a pull begins: the engine responds only after the registry has. */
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
  /** The answer is a stream, which may be silent forever once it has begun. */
  readonly endless?: boolean;
  /** Which of the time limits applies; `callMs` by default. */
  readonly silence?: keyof SilenceMax;
  /** With this signal the call may take any time while the engine answers pings, until the signal aborts. */
  readonly patience?: AbortSignal | undefined;
}

/** One engine's API over its unix socket, in the newest version that both sides know. Failures are EngineError. */
export class DockerHttp {
  readonly #socketPath: string;
  readonly #silenceMax: SilenceMax;
  #minor: Promise<number> | undefined;
  readonly #agent = new Agent({ keepAlive: true, scheduling: "lifo" });

  constructor(socketPath: string, silenceMax: Partial<SilenceMax> = {}) {
    this.#socketPath = socketPath;
    this.#silenceMax = { ...usualSilenceMax, ...silenceMax };
  }

  /** Sends a request, and returns the answer's JSON. */
  async call(wanted: HttpRequest): Promise<unknown> {
    const response = await this.open(wanted);
    const text = await readAll(response);
    return text === "" ? undefined : JSON.parse(text);
  }

  /** Returns the answer as a stream, which the caller must read to its end or destroy. */
  async open(wanted: HttpRequest): Promise<IncomingMessage> {
    const response = await this.#send(wanted, `/v1.${await this.minorVersion()}`);
    const status = response.statusCode ?? 0;
    if (status < 400) return response;
    const text = await readAll(response);
    const reason = reasonOf(text) ?? `the engine answered ${status}`;
    throw new EngineError(reason.includes(brokenCall) ? "away" : kindOf(status), reason);
  }

  /** Pings the engine; returns the answer's headers, which name its API version. */
  async ping(): Promise<IncomingHttpHeaders> {
    const response = await this.#send({ path: "/_ping", silence: "pingMs" }, "");
    await readAll(response);
    if (response.statusCode !== 200) throw new EngineError("away", "the engine is not ready");
    return response.headers;
  }

  /**
   * The minor number of the API version that is used with this engine. Throws "refused" for an engine that is too old.
   */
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

  /** Makes the next call ask for the version again, because the engine may have been replaced. */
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
      `the engine speaks API 1.${minor}, and 1.${engineMinorMin} is needed (Docker 20.10)`,
    );
  }

  #send(wanted: HttpRequest, prefix: string): Promise<IncomingMessage> {
    const { method = "GET", path, query, body, headers, signal, endless } = wanted;
    const payload = body === undefined ? undefined : JSON.stringify(body);
    const options = {
      socketPath: this.#socketPath,
      // Each endless stream has a connection of its own; all other calls share a few.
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

  /** Ends the request after too long a silence. */
  #limit(outgoing: ClientRequest, { silence = "callMs", patience }: HttpRequest): void {
    const silenceMs = this.#silenceMax[silence];
    const hangUp = (): void => void outgoing.destroy(new Error("the engine does not answer"));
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

/** Any error of the socket means that the engine is away. */
export function awayError(error: unknown): EngineError {
  return error instanceof EngineError ? error : new EngineError("away", getErrorMessage(error), error);
}

async function readAll(response: IncomingMessage): Promise<string> {
  try {
    const chunks: Buffer[] = [];
    for await (const chunk of response) chunks.push(chunk as Buffer); // No encoding is set: chunks are buffers.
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
    return (JSON.parse(text) as { readonly message?: string }).message; // The Docker API's form of every error.
  } catch {
    return text.trim() === "" ? undefined : text.trim(); // Not the engine's JSON: the text is the reason.
  }
}
