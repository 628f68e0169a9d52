import { isInRange, parseIpRange } from "../../base/ip/range.ts";
import type { Labels } from "../cluster/meta.ts";
import { getCoveringWildcard } from "./claims.ts";
import { accessKeys, getRouteLabel, type HttpRoute, parseStoredRoutes } from "./route.ts";

export interface LabeledRoute {
  readonly labels: Labels;
  readonly route: HttpRoute;
}

type AccessRules = Pick<HttpRoute, "authSecretName" | "options"> & { readonly allow?: HttpRoute["allow"] | undefined };

/** Selects a route as the proxy does: by the longest prefix, and by a wildcard only if no route of the host matches. */
export function findServingRoute(routes: readonly HttpRoute[], host: string, path: string): HttpRoute | undefined {
  const requested = `${path.toLowerCase()}/`;
  const matches = routes
    .filter((route) => route.path === "/" || requested.startsWith(`${route.path.toLowerCase()}/`))
    .sort((left, right) => right.path.length - left.path.length);
  const findByHost = (name = ""): HttpRoute | undefined => matches.find(({ hosts }) => hosts.includes(name));
  return findByHost(host) ?? findByHost(getCoveringWildcard(host));
}

/** Like `findServingRoute`, for the routes of several services. Of two equal routes, a protected route wins, and then the earlier route. */
export function findLabeledRoute<T extends LabeledRoute>(all: readonly T[], host: string, path: string): T | undefined {
  const routes = all.map(({ route }) => route).sort(compareByProtection);
  const serving = findServingRoute(routes, host, path);
  return all.find(({ route }) => route === serving);
}

/** Sorts the routes that have `allow`, `auth` or `forward-auth` first. */
export function compareByProtection(left: AccessRules, right: AccessRules): number {
  const isPublic = ({ allow, authSecretName, options }: AccessRules): boolean =>
    (allow ?? authSecretName ?? options?.forwardAuth) === undefined;
  return Number(isPublic(left)) - Number(isPublic(right));
}

export function listLabeledRoutes(labels: Labels): readonly LabeledRoute[] {
  return parseStoredRoutes(labels).map((route) => ({ labels, route }));
}

/** Whether the route has exactly this host and path, as opposed to a wildcard or a shorter prefix. */
export function hasUrl(route: HttpRoute, host: string, path: string): boolean {
  return route.hosts.includes(host) && route.path.toLowerCase() === path.toLowerCase();
}

/**
 * Returns the route's own URLs, and the URLs within the route at which one of the `others` starts. The same route serves
 * everything between two such URLs.
 */
export function listUrls(
  { route }: LabeledRoute,
  others: readonly LabeledRoute[],
): readonly { readonly host: string; readonly path: string }[] {
  return route.hosts.flatMap((host) => {
    const isWildcard = host.startsWith("*");
    const wildcard = getCoveringWildcard(host);
    const urls = others.flatMap(({ route: other }) =>
      other.hosts.flatMap((name) => {
        const isCovered = isWildcard && getCoveringWildcard(name) === host;
        if (!isCovered && name !== host && name !== wildcard) return [];
        const path = other.path.length > route.path.length ? other.path : route.path;
        const url = { host: isCovered ? name : host, path };
        return findServingRoute([route], url.host, path) === undefined ? [] : [url];
      }),
    );
    return [...new Map([{ host, path: route.path }, ...urls].map((url) => [url.host + url.path, url])).values()];
  });
}

/** Returns the URLs that a route of `before` protects, and that a less restricted route serves `after` a change. */
export function listWeakenedUrls<T extends LabeledRoute>(
  before: readonly T[],
  after: readonly T[],
): readonly { readonly host: string; readonly path: string; readonly source: T; readonly fallback: T }[] {
  return before
    .filter(({ labels, route }) => listAccessLabels(labels, route.name).length > 0)
    .flatMap((source) =>
      listUrls(source, after).flatMap(({ host, path }) => {
        const fallback = findLabeledRoute(after, host, path);
        const isWeakened = fallback !== undefined && isLessRestricted(fallback, source);
        return isWeakened && findLabeledRoute(before, host, path) === source ? [{ host, path, source, fallback }] : [];
      }),
    );
}

export function listAccessLabels(
  labels: Labels,
  name: string,
): readonly (readonly [(typeof accessKeys)[number], string])[] {
  return accessKeys.flatMap((key) => {
    const value = labels[getRouteLabel(name, key)];
    return value === undefined ? [] : [[key, value] as const];
  });
}

/** Returns the restrictions of `source` that the named route lacks. */
export function listMissingRestrictions(
  labels: Labels,
  name: string,
  source: LabeledRoute,
): ReturnType<typeof listAccessLabels> {
  return listAccessLabels(source.labels, source.route.name).filter(([key, value]) => {
    const own = labels[getRouteLabel(name, key)];
    return own !== value && !(key === "allow" && own !== undefined && isNarrower(own, source.route.allow ?? []));
  });
}

/**
 * Whether `other` may admit a client that `route` rejects. A wider `allow` list does, and so may other users or another
 * authentication endpoint.
 */
export function isLessRestricted(other: LabeledRoute, route: LabeledRoute): boolean {
  return listMissingRestrictions(other.labels, other.route.name, route).length > 0;
}

/** Whether every block of the allow list is within one of the `others`. */
function isNarrower(allowList: string, others: readonly string[]): boolean {
  const ranges = others.flatMap((block) => parseIpRange(block) ?? []);
  return allowList.split(",").every((block) => {
    const own = parseIpRange(block.trim());
    return (
      own !== undefined && ranges.some((range) => range.prefix <= own.prefix && isInRange(`${own.address}`, range))
    );
  });
}
