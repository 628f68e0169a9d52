import { getCheckerLinkFile } from "./password-check.ts";
import { getStripPatterns } from "./path-patterns.ts";
import type { AuthTarget, ProxyRoute } from "./proxy-state.ts";
import { getStaticOptions, type StaticOptions } from "./runtime-options.ts";

/** The backend settings of a route that require a reload, because HAProxy's runtime API cannot change them. */
export interface BackendRules {
  readonly lines: readonly string[];
  /** Set if the route requires basic authentication. See `password-check.ts`. */
  readonly checkerLinkFile?: string;
  /** The file is named after the route, because an old worker still reads it after a reload has renamed the backends. */
  readonly errorPage?: { readonly file: string; readonly html: string };
  readonly options?: StaticOptions;
  readonly authTarget?: AuthTarget;
}

/**
 * Returns the backend rules for a route. A route without static options needs no rules, so it can use any spare backend
 * without a reload.
 */
export function getBackendRules(route: ProxyRoute): BackendRules {
  const { users, redirectTo, stripPath, path, isSticky, isHttp2, authTarget } = route;
  const options = getStaticOptions(route);
  const lines: string[] = [];
  if (redirectTo !== undefined) {
    lines.push(`http-request redirect prefix %[var(txn.scheme)]://${redirectTo} code 308`);
  }
  if (stripPath === true && path !== "/") {
    const { unencodedPrefix, barePrefix, remainder } = getStripPatterns(path);
    // Reject the request if the path prefix contains an encoded separator, such as %2f. Route matching uses the decoded
    // path, but prefix stripping uses the raw path. For the route "/api" and the path "/api%2fx/admin", stripping one
    // segment would wrongly remove "/api%2fx".
    lines.push(`http-request return status 400 unless { path_reg -i '${unencodedPrefix}' }`);
    // Browsers resolve relative links against the last slash, so redirect "/docs" to "/docs/". Other requests are
    // forwarded, because many API and WebSocket clients do not follow redirects.
    const isBarePrefix = `{ method GET HEAD } { path_reg '${barePrefix}' } !{ req.hdr(upgrade) -m found }`;
    lines.push(`http-request redirect location ${path}/?%[query] code 308 if ${isBarePrefix} { query -m found }`);
    lines.push(`http-request redirect location ${path}/ code 308 if ${isBarePrefix}`);
    // Only a trusted proxy can have set this header.
    lines.push(`http-request set-header X-Forwarded-Prefix %[req.hdr(x-forwarded-prefix),rtrim(/)]${path}`);
    lines.push(`http-request replace-path ${remainder} /\\1`);
  }
  if (isSticky === true) {
    // With `dynamic`, HAProxy derives the cookie value from the task's address, so the cookie is valid on every node.
    lines.push(`cookie skein${path.replace(/\W/g, "_")}affinity insert indirect nocache httponly dynamic`);
    lines.push("dynamic-cookie-key skein");
  }
  if (isHttp2 === true) {
    // HAProxy sends the `:authority` pseudo-header, which gRPC servers require, only if the URI is absolute.
    lines.push("http-request set-uri %[req.hdr(x-forwarded-proto)]://%[req.fhdr(host)]%[pathq]");
    lines.push("default-server proto h2");
  }
  return {
    lines,
    ...(users !== undefined && { checkerLinkFile: getCheckerLinkFile(route.id) }),
    ...(route.errorPage !== undefined && {
      errorPage: { file: `${getCheckerLinkFile(route.id).replace(/link$/, "error")}.html`, html: route.errorPage },
    }),
    ...(options !== undefined && { options }),
    ...(authTarget !== undefined && { authTarget }),
  };
}

/** Whether the backend has the same rules as a spare backend. */
export function isPlain({ lines, ...settings }: BackendRules): boolean {
  return lines.length === 0 && Object.keys(settings).length === 0;
}
