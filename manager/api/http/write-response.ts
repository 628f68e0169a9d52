import type { ServerResponse } from "node:http";
import { pipeline, Readable } from "node:stream";
import type { ApiResponse } from "../call.ts";
import { apiVersion } from "./api-version.ts";

/**
 * The headers sent with every response. Old clients read the operating system from `Server`, so its value must use
 * Docker's format.
 */
export const commonHeaders: Readonly<Record<string, string>> = {
  "Api-Version": apiVersion,
  "Docker-Experimental": "false",
  Ostype: "linux",
  Server: "Docker/28.2.2 (linux)",
};

const commonHeaderNames = new Set(Object.keys(commonHeaders).map((name) => name.toLowerCase()));

/** Whether Skein's value of this header replaces the engine's. */
export function isCommonHeader(header: string): boolean {
  return commonHeaderNames.has(header.toLowerCase());
}

/** Writes a response. A stream's headers are flushed immediately, and the connection is closed if the stream fails. */
export function writeResponse(response: ServerResponse, apiResponse: ApiResponse, method: string): void {
  const { status, body } = apiResponse;
  const headers = { ...commonHeaders };
  for (const [name, value] of Object.entries(apiResponse.headers))
    if (name !== "content-length" && !isCommonHeader(name)) headers[name] = value;
  const length = apiResponse.headers["content-length"];
  if (body instanceof Uint8Array) {
    if (status !== 204) headers["Content-Length"] = length ?? String(body.length);
    response.writeHead(status, headers).end(method === "HEAD" ? undefined : body);
    return;
  }
  if (length !== undefined) headers["Content-Length"] = length;
  response.writeHead(status, headers);
  response.flushHeaders();
  // If either side fails, `pipeline` destroys the other side, so the callback has nothing to do.
  pipeline(Readable.from(body), response, () => undefined);
}
