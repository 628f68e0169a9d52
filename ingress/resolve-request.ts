import { complete } from "../base/pausable.ts";
import { getCoveringWildcard } from "../model/http/claims.ts";
import {
  ambiguousPathPattern,
  challengePattern,
  challengePrefix,
  dotSegmentPattern,
  getStripPatterns,
  healthPath,
  pathReplacements,
} from "./path-patterns.ts";
import type { ProxyCertificate, ProxyRoute, ProxyState } from "./proxy-state.ts";
import {
  challengeResponders,
  challengeScheme,
  createRouteMap,
  httpsRedirectBackend,
  type RouteMap,
} from "./route-map.ts";

/** A GET request that has not passed through a trusted proxy. */
export interface ProxyRequest {
  readonly scheme: "http" | "https";
  /** In lowercase, without a port or a trailing dot. */
  readonly host: string;
  /** As sent by the client. */
  readonly path: string;
  /** Starts with "?", or is empty. */
  readonly query: string;
}

/** The proxy's action for a request that passes the route's allow list, limits and authentication. */
export type ProxyAction =
  | { readonly kind: "forward"; readonly target: string }
  | { readonly kind: "redirect"; readonly location: string }
  | { readonly kind: "no-certificate" | "bad-path" | "built-in" | "no-route" | "maintenance" | "no-tasks" };

export interface Resolution {
  readonly action: ProxyAction;
  readonly route: ProxyRoute | undefined;
  /** The certificate of the TLS handshake. */
  readonly certificate: ProxyCertificate | undefined;
}

/**
 * Evaluates the proxy's route map and path patterns in the order of `haproxy-config.ts`. The tests of `route inspect`
 * compare the results with the responses of HAProxy.
 */
export function resolveRequest(state: ProxyState, request: ProxyRequest): Resolution {
  const { host, path } = request;
  const backends = state.routes.map(({ id }) => ({ routeId: id, name: id }));
  // The entries of other hosts cannot match, and there can be over a million of them.
  const names = [host, getCoveringWildcard(host)];
  const routes = state.routes.map((route) => ({ ...route, hosts: route.hosts.filter((name) => names.includes(name)) }));
  const map = complete(createRouteMap({ ...state, routes }, backends));
  const certificate =
    request.scheme === "https"
      ? findByHost(host, (name) => state.certificates.find((candidate) => candidate.host === name))
      : undefined;
  const normalizedPath = normalizePath(path);
  const findBackend = (scheme: string): string | undefined =>
    normalizedPath === undefined
      ? undefined
      : findByHost(host, (name) => findLongestPrefix(map, `${scheme}://${name}${normalizedPath}/`));
  // Every route has an HTTPS entry, whereas its HTTP entry may lead to the shared redirect.
  const routeId = findBackend("https");
  const route = state.routes.find(({ id }) => id === routeId);
  const isChallenge = path.startsWith(challengePrefix) && new RegExp(challengePattern).test(path);
  const responder = isChallenge ? findByHost(host, (name) => map.get(`${challengeScheme}://${name}/`)) : undefined;

  if (request.scheme === "https" && certificate === undefined)
    return { action: { kind: "no-certificate" }, route, certificate };
  // A host that uses ACME is assumed to have the account key, which is created before the first order.
  const answersChallenge =
    responder === undefined
      ? isChallenge && state.acmeThumbprint !== undefined
      : responder === challengeResponders.proxy;
  if (path === healthPath || answersChallenge) return { action: { kind: "built-in" }, route: undefined, certificate };
  if (route === undefined)
    return { action: { kind: normalizedPath === undefined ? "bad-path" : "no-route" }, route, certificate };
  const scheme = isChallenge ? "https" : request.scheme;
  if (findBackend(scheme) === httpsRedirectBackend)
    return { action: { kind: "redirect", location: `https://${host}${path}${request.query}` }, route, certificate };
  return { action: applyBackendRules(route, { ...request, scheme }), route, certificate };
}

function applyBackendRules(route: ProxyRoute, { scheme, host, path, query }: ProxyRequest): ProxyAction {
  if (route.maintenancePage !== undefined) return { kind: "maintenance" };
  if (route.redirectTo !== undefined)
    return { kind: "redirect", location: `${scheme}://${route.redirectTo}${path}${query}` };
  let target = path;
  if (route.stripPath === true && route.path !== "/") {
    const { unencodedPrefix, barePrefix, remainder } = getStripPatterns(route.path);
    if (!new RegExp(unencodedPrefix, "i").test(path)) return { kind: "bad-path" };
    if (new RegExp(barePrefix).test(path))
      return { kind: "redirect", location: `${scheme}://${host}${route.path}/${query}` };
    target = path.replace(new RegExp(remainder), "/$1");
  }
  return route.endpoints.length === 0 ? { kind: "no-tasks" } : { kind: "forward", target: target + query };
}

/** Returns undefined if the path is ambiguous or cannot be decoded. */
function normalizePath(path: string): string | undefined {
  if (/%(?![0-9a-f]{2})/i.test(path) || new RegExp(ambiguousPathPattern, "i").test(path)) return undefined;
  // HAProxy decodes bytes, so it accepts invalid UTF-8, and lowercases only ASCII letters.
  const decoded = path
    .replace(/%(..)/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))
    .replace(/[A-Z]/g, (letter) => letter.toLowerCase());
  const normalized = pathReplacements.reduce(
    (text, [pattern, replacement]) => text.replace(new RegExp(pattern, "g"), replacement),
    decoded,
  );
  // Unlike in JavaScript, "$" in PCRE also matches before a final line break.
  return new RegExp(dotSegmentPattern).test(normalized.replace(/\n$/, "")) ? undefined : normalized;
}

/** Tries the host, and then the wildcard that covers the host. */
function findByHost<Value>(host: string, find: (name: string) => Value | undefined): Value | undefined {
  const wildcard = getCoveringWildcard(host);
  return find(host) ?? (wildcard === undefined ? undefined : find(wildcard));
}

function findLongestPrefix(map: RouteMap, url: string): string | undefined {
  const [key] = [...map.keys()]
    .filter((candidate) => url.startsWith(candidate))
    .sort((left, right) => right.length - left.length);
  return key === undefined ? undefined : map.get(key);
}
