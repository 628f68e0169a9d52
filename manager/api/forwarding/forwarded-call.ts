import type { Caller } from "../../../model/cluster/access.ts";
import type { ForwardedRequest } from "../backend.ts";
import type { Call } from "../call.ts";
import { checkVersion, splitUrl, splitVersion } from "../http/api-version.ts";

/** Identifies the client in requests between managers. It is stripped from client requests. */
export const callerHeader = "skein-caller";

/**
 * The URL prefix that identifies a non-admin client. A leader treats a request with neither this prefix nor
 * `callerHeader` as its own, so a change of this format would give a viewer's request the admin role during an upgrade.
 */
const nonAdminPrefix = "/skein/v1/as/";

/**
 * The header that carries the client's minor API version. A forwarded URL uses
 * at most 1.50, and this header carries the real version.
 */
const minorHeader = "skein-api-minor";
const maxForwardedApiMinor = 50;

/** Encodes a client's call for forwarding from a follower to the leader. */
export function encodeForwardedCall(call: Call): ForwardedRequest {
  const { method, body, caller, minor } = call;
  const url = minor > maxForwardedApiMinor ? call.url.replace(/^\/v\d+\.\d+/, `/v1.${maxForwardedApiMinor}`) : call.url;
  const headers = { ...call.headers, [minorHeader]: String(minor) };
  const encodedCaller = Buffer.from(JSON.stringify(caller)).toString("base64url");
  if (caller.role !== "admin") return { method, path: `${nonAdminPrefix}${encodedCaller}${url}`, headers, body };
  return { method, path: url, headers: { ...headers, [callerHeader]: encodedCaller }, body };
}

/** Decodes a call that a follower forwarded. Throws BAD_REQUEST. */
export function decodeForwardedCall(request: ForwardedRequest, signal: AbortSignal): Call {
  const { method, body } = request;
  const { [callerHeader]: encodedCaller, [minorHeader]: minor, ...headers } = request.headers;
  const [, limited, rest = ""] = /^\/skein\/v1\/as\/([\w-]+)(\/.*)$/s.exec(request.path) ?? [];
  const url = limited === undefined ? request.path : rest;
  const { path, query } = splitUrl(url);
  const version = splitVersion(path);
  checkVersion(version);
  return {
    method,
    url,
    path: version.path,
    params: {},
    query: new URLSearchParams(query),
    headers,
    body,
    minor: Number(minor) || version.minor,
    caller: decodeCaller(limited ?? encodedCaller),
    signal,
  };
}

/** A request without the header is the manager's own request. */
function decodeCaller(encodedCaller: string | undefined): Caller {
  if (encodedCaller === undefined) return { name: "", role: "admin" };
  return JSON.parse(Buffer.from(encodedCaller, "base64url").toString("utf8")) as Caller; // The cast is safe because another manager wrote the value.
}

/** The name is empty in a manager's own request. */
export function readCallerName(name: string): string {
  return name === "" ? "root" : name;
}
