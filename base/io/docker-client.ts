import { Agent, type ClientRequest, type IncomingHttpHeaders, type IncomingMessage, request } from "node:http";
import { minEngineApiMinor, negotiateMinorVersion } from "../docker/api-version.ts";
import { EngineError, type EngineFailure, retryableDriverError } from "../docker/error.ts";
import { getErrorMessage } from "../error.ts";

/** Idle timeouts for requests. When a timeout expires, the engine is considered unavailable. */
export interface IdleTimeouts {
  /** The timeout for a ping. */
  readonly pingMs: number;
  /**
   * The timeout for inspecting a container. The engine does not respond to an inspect request while the container is
   * busy.
   */
  readonly inspectMs: number;
  /** The timeout for all other calls. A healthy engine always responds within this time. */
  readonly callMs: number;
  /** How long to wait for an image pull to start. The engine must first wait for the registry to respond. */
  readonly pullMs: number;
}

const defaultIdleTimeouts: IdleTimeouts = { pingMs: 10_000, inspectMs: 10_000, callMs: 60_000, pullMs: 300_000 };

export interface HttpRequest {
  readonly method?: "GET" | "POST" | "DELETE";
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
  /** True if the response is a stream that may stay idle indefinitely after it starts. */
  readonly isLongLived?: boolean;
  /** The timeout that applies to this request. Defaults to `callMs`. */
  readonly timeout?: keyof IdleTimeouts;
  /**
   * If set, the request does not time out as long as the engine still responds to pings. Abort this signal to cancel
   * the request.
   */
  readonly keepWaiting?: AbortSignal | undefined;
}

/**
 * A Docker Engine API client over a Unix socket. It uses the newest API version that both sides support, and throws
 * EngineError.
 */
export class DockerHttp {
  readonly #socketPath: string;
  readonly #idleTimeouts: IdleTimeouts;
  #apiMinorVersion: Promise<number> | undefined;
  readonly #agent = new Agent({ keepAlive: true, scheduling: "lifo" });

  constructor(socketPath: string, idleTimeouts: Partial<IdleTimeouts> = {}) {
    this.#socketPath = socketPath;
    this.#idleTimeouts = { ...defaultIdleTimeouts, ...idleTimeouts };
  }

  /** Sends a request and returns the parsed JSON response. */
  async call(httpRequest: HttpRequest): Promise<unknown> {
    const response = await this.open(httpRequest);
    const text = await readAll(response);
    return text === "" ? undefined : JSON.parse(text);
  }

  /** Returns the response as a stream, which the caller must consume or destroy. */
  async open(httpRequest: HttpRequest): Promise<IncomingMessage> {
    const response = await this.#send(httpRequest, `/v1.${await this.minorVersion()}`);
    const status = response.statusCode ?? 0;
    if (status < 400) return response;
    const text = await readAll(response);
    const reason = parseErrorMessage(text) ?? `the engine responded with status ${status}`;
    throw new EngineError(reason.includes(retryableDriverError) ? "away" : toErrorKind(status), reason);
  }

  /** Pings the engine and returns the response headers, which include its API version. */
  async ping(): Promise<IncomingHttpHeaders> {
    const response = await this.#send({ path: "/_ping", timeout: "pingMs" }, "");
    await readAll(response);
    if (response.statusCode !== 200) throw new EngineError("away", "the engine is not ready");
    return response.headers;
  }

  /** Returns the negotiated API minor version. Throws a "refused" error if the engine is too old. */
  async minorVersion(): Promise<number> {
    const minor = this.#apiMinorVersion ?? this.#negotiateVersion();
    this.#apiMinorVersion = minor;
    try {
      return await minor;
    } catch (error) {
      if (this.#apiMinorVersion === minor) this.#apiMinorVersion = undefined;
      throw error;
    }
  }

  /** Makes the next call renegotiate the API version, because the engine may have been replaced. */
  resetVersion(): void {
    this.#apiMinorVersion = undefined;
  }

  close(): void {
    this.#agent.destroy();
  }

  async #negotiateVersion(): Promise<number> {
    const headers = await this.ping();
    const minor = negotiateMinorVersion(headers["api-version"]);
    if (minor === undefined) throw new EngineError("away", "the engine is not ready");
    if (minor >= minEngineApiMinor) return minor;
    throw new EngineError(
      "refused",
      `the engine supports API 1.${minor}, but 1.${minEngineApiMinor} (Docker 20.10) or later is required`,
    );
  }

  #send(httpRequest: HttpRequest, prefix: string): Promise<IncomingMessage> {
    const { method = "GET", path, query, body, headers, signal, isLongLived } = httpRequest;
    const payload = body === undefined ? undefined : JSON.stringify(body);
    const options = {
      socketPath: this.#socketPath,
      // Each long-lived stream gets a dedicated connection. All other calls share a pool.
      agent: isLongLived ? false : this.#agent,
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
      const outgoingRequest = request(options, (response) => {
        if (isLongLived) outgoingRequest.setTimeout(0);
        resolve(response);
      });
      this.#applyTimeout(outgoingRequest, httpRequest);
      outgoingRequest.on("error", (error) => reject(toUnavailableError(error)));
      outgoingRequest.end(payload);
    });
  }

  /** Aborts the request if it is idle for too long. */
  #applyTimeout(outgoingRequest: ClientRequest, { timeout = "callMs", keepWaiting }: HttpRequest): void {
    const timeoutMs = this.#idleTimeouts[timeout];
    const abortRequest = (): void => void outgoingRequest.destroy(new Error("the engine did not respond"));
    if (keepWaiting === undefined) return void outgoingRequest.setTimeout(timeoutMs, abortRequest);
    const pingTimer = setInterval(() => {
      if (keepWaiting.aborted) return abortRequest();
      keepWaiting.addEventListener("abort", abortRequest, { once: true });
      this.ping().catch(abortRequest);
    }, timeoutMs);
    outgoingRequest.once("close", () => {
      clearInterval(pingTimer);
      keepWaiting.removeEventListener("abort", abortRequest);
    });
  }
}

/** Treats any socket error as an unavailable engine. */
export function toUnavailableError(error: unknown): EngineError {
  return error instanceof EngineError ? error : new EngineError("away", getErrorMessage(error), error);
}

async function readAll(response: IncomingMessage): Promise<string> {
  try {
    const chunks: Buffer[] = [];
    for await (const chunk of response) chunks.push(chunk as Buffer); // No encoding is set, so the chunks are buffers.
    return Buffer.concat(chunks).toString();
  } catch (error) {
    throw toUnavailableError(error);
  }
}

function toErrorKind(status: number): EngineFailure {
  if (status === 404) return "absent";
  if (status === 409) return "conflict";
  return status === 503 ? "away" : "refused";
}

function parseErrorMessage(text: string): string | undefined {
  try {
    return (JSON.parse(text) as { readonly message?: string }).message; // All Docker API errors have this form.
  } catch {
    return text.trim() === "" ? undefined : text.trim(); // The body is not JSON, so use the raw text.
  }
}
