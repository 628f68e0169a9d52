import type { Call } from "../call.ts";

/** Returns a call to an internal cluster route with the permissions of the client's call. */
export function toInternalCall({ caller, minor, signal }: Call, method: string, url: string, body?: unknown): Call {
  const [path = "", query = ""] = url.split("?", 2);
  return {
    method,
    url,
    path,
    params: {},
    query: new URLSearchParams(query),
    headers: body === undefined ? {} : { "content-type": "application/json" },
    body: Buffer.from(body === undefined ? "" : JSON.stringify(body)),
    minor,
    caller,
    signal,
  };
}
