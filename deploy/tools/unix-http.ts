import { createReadStream } from "node:fs";
import { request as httpRequest } from "node:http";
import { pipeline } from "node:stream/promises";

export interface HttpRequest {
  readonly socket: string;
  readonly method?: "GET" | "POST" | "DELETE";
  readonly path: string;
  /** The path of a file to send as the request body, such as an archive for `docker load`. */
  readonly file?: string;
  readonly json?: unknown;
  readonly timeoutMs: number;
}

export interface HttpResponse {
  readonly status: number;
  readonly body: string;
}

/**
 * Sends an HTTP request over a Unix socket. Rejects if nothing is listening or if there is no response within
 * `timeoutMs`.
 */
export function call(options: HttpRequest): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    const headers: Record<string, string> = {};
    if (options.file !== undefined) headers["content-type"] = "application/x-tar";
    if (options.json !== undefined) headers["content-type"] = "application/json";
    const request = httpRequest(
      {
        socketPath: options.socket,
        method: options.method ?? "GET",
        path: options.path,
        headers,
        agent: false,
        signal: AbortSignal.timeout(options.timeoutMs),
      },
      (response) => {
        let body = "";
        response.setEncoding("utf8").on("data", (text: string) => {
          body += text;
        });
        response.on("error", reject);
        response.on("end", () => resolve({ status: response.statusCode ?? 0, body }));
      },
    );
    request.on("error", reject);
    if (options.file !== undefined) pipeline(createReadStream(options.file), request).catch(reject);
    else request.end(options.json === undefined ? undefined : JSON.stringify(options.json));
  });
}

/**
 * Sends a GET request and returns the parsed JSON body, or undefined if there is no response or the status is an error.
 */
export async function tryGetJson(socket: string, path: string, timeoutMs = 2_000): Promise<unknown> {
  // A failed request only means that the daemon is not ready yet.
  const reply = await call({ socket, path, timeoutMs }).catch(() => undefined);
  if (reply === undefined || reply.status >= 300) return undefined;
  return JSON.parse(reply.body);
}

/** Whether a Docker API responds on the socket. */
export async function respondsToPing(socket: string): Promise<boolean> {
  const reply = await call({ socket, path: "/_ping", timeoutMs: 1_000 }).catch(() => undefined); // A failed request only means that the daemon is not ready yet.
  return reply?.status === 200;
}
