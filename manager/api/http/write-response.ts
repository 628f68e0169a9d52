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
  const routeHeaders = Object.fromEntries(
    Object.entries(apiResponse.headers).filter(([name]) => !isCommonHeader(name)),
  );
  const { "content-length": length, ...headers } = { ...commonHeaders, ...routeHeaders };
  if (apiResponse.body instanceof Uint8Array) {
    const lengthHeader =
      apiResponse.status === 204 ? {} : { "Content-Length": length ?? String(apiResponse.body.length) };
    response.writeHead(apiResponse.status, { ...headers, ...lengthHeader });
    response.end(method === "HEAD" ? undefined : apiResponse.body);
    return;
  }
  response.writeHead(apiResponse.status, { ...headers, ...(length !== undefined && { "Content-Length": length }) });
  response.flushHeaders();
  // If either side fails, `pipeline` destroys the other side, so the callback has nothing to do.
  pipeline(Readable.from(apiResponse.body), response, () => undefined);
}
