import type { IncomingMessage } from "node:http";
import { SkeinError } from "../../model/shared/error.ts";
import { isLoopback } from "./hosts.ts";

/**
 * Throws FORBIDDEN if a browser sent the request on behalf of a web page. A page can call any address that the user's
 * host can reach, and the browser would attach the user's client certificate to that request.
 */
export function rejectBrowserRequests({ headers }: IncomingMessage): void {
  const { origin, "sec-fetch-site": site = "none" } = headers;
  if (origin === undefined && site === "none") return;
  throw forbidden(`requests from web pages require a bearer token${origin === undefined ? "" : ` (${origin})`}`);
}

/**
 * Throws FORBIDDEN unless the Host header is a local name. This prevents DNS rebinding, where an attacker's domain
 * resolves to 127.0.0.1 and the browser treats this API as part of that site.
 */
export function requireLocalHostHeader({ headers: { host = "" } }: IncomingMessage): void {
  const name = host
    .replace(/:\d*$/, "")
    .replace(/^\[(.*)\]$/, "$1")
    .toLowerCase();
  if (name === "" || name === "localhost" || name.endsWith(".localhost") || isLoopback(name)) return;
  throw forbidden(`the hostname ${name} is not allowed: use localhost or 127.0.0.1, or send a bearer token`);
}

function forbidden(reason: string): SkeinError {
  return new SkeinError("FORBIDDEN", { reason: `access denied: ${reason}` });
}
