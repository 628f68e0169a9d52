import { isInRange, parseIpRange } from "../../base/ip/range.ts";
import { complete, type Pausable } from "../../base/pausable.ts";
import type { Labels } from "../cluster/meta.ts";
import { getCoveringWildcard } from "./claims.ts";
import { findAccessSources, indexAccessSettings } from "./inherited-access.ts";
import {
  type AccessKey,
  accessKeys,
  getRouteLabel,
  type HttpRoute,
  isRestriction,
  parseStoredRoutes,
} from "./route.ts";
import { hasHost, hasWildcard, RouteIndex, type RouteUrl } from "./route-index.ts";

export interface LabeledRoute {
  readonly labels: Labels;
  readonly route: HttpRoute;
}

/** Selects a route as the proxy does: by the longest prefix, and by a wildcard only if no route of the host matches. */
export function findServingRoute(routes: readonly HttpRoute[], host: string, path: string): HttpRoute | undefined {
  const requested = `${path.toLowerCase()}/`;
  const matches = routes
    .filter((route) => route.path === "/" || requested.startsWith(`${route.path.toLowerCase()}/`))
    .sort((left, right) => right.path.length - left.path.length);
  const findByHost = (name = ""): HttpRoute | undefined => matches.find(({ hosts }) => hosts.includes(name));
  return findByHost(host) ?? findByHost(getCoveringWildcard(host));
}

export function listLabeledRoutes(labels: Labels): readonly LabeledRoute[] {
  return parseStoredRoutes(labels).map((route) => ({ labels, route }));
}

/** Whether the route has exactly this host and path, as opposed to a wildcard or a shorter prefix. */
export function hasUrl(route: HttpRoute, host: string, path: string): boolean {
  return hasHost(route, host) && route.path.toLowerCase() === path.toLowerCase();
}

interface WeakenedUrl extends RouteUrl {
  /** The route that sets the lost restriction. The URL can belong to a route below it. */
  readonly source: LabeledRoute;
  /** The route that serves the URL before the change. */
  readonly current: LabeledRoute;
  readonly fallback: LabeledRoute;
  /** The restrictions of `source` that the URL loses. */
  readonly keys: readonly AccessKey[];
}

/**
 * Returns the URLs that lose an own or inherited restriction once the routes `before` are replaced by the routes
 * `after`. The `others` do not change.
 */
export function listWeakenedUrls(
  before: readonly LabeledRoute[],
  after: readonly LabeledRoute[],
  others: readonly LabeledRoute[],
): readonly WeakenedUrl[] {
  return complete(listWeakenedUrlsPausably(before, after, others));
}

/** Like `listWeakenedUrls`, for the routes of a whole stack. */
export function* listWeakenedUrlsPausably(
  before: readonly LabeledRoute[],
  after: readonly LabeledRoute[],
  others: readonly LabeledRoute[],
): Pausable<readonly WeakenedUrl[]> {
  const isSame =
    before.length === after.length &&
    before.map(getAccessFingerprint).join() === after.map(getAccessFingerprint).join();
  if (isSame) return [];
  const [old, updated] = [new RouteIndex([...before, ...others]), new RouteIndex([...after, ...others])];
  const oldSettings = indexAccessSettings([...before, ...others]);
  const newSettings = indexAccessSettings([...after, ...others]);
  const added = new RouteIndex(after);
  const weakened: WeakenedUrl[] = [];
  const check = (source: LabeledRoute, urls: Iterable<RouteUrl>): void => {
    for (const { host, path } of urls) {
      const [current, fallback] = [old.find(host, path), updated.find(host, path)];
      if (current === undefined || fallback === undefined) continue;
      const held = [...findAccessSources(oldSettings, current, host)].filter(([, each]) => each === source);
      if (held.length === 0) continue;
      const successors = findAccessSources(newSettings, fallback, host);
      const keys = held.map(([key]) => key).filter((key) => lacksRestriction(successors.get(key), source, key));
      if (keys.length > 0) weakened.push({ host, path, source, current, fallback, keys });
    }
  };
  for (const source of before.filter(isProtected)) {
    check(source, updated.listUrls(source.route));
    yield;
  }
  // An unchanged route can lose a URL only to a new route. A new route with a shorter prefix wins only against a wildcard.
  for (const source of others.filter(isProtected)) {
    const { path } = source.route;
    const isWildcard = hasWildcard(source.route);
    const above = added.listAbove(path).filter(({ route }) => isWildcard || route.path.length === path.length);
    if ([...above, ...added.listBelow(path)].some((rival) => isLessRestricted(rival, source)))
      check(source, added.listUrls(source.route));
    yield;
  }
  return weakened;
}

/** Two routes with the same fingerprint have the same URLs and restrictions. */
export function getAccessFingerprint({ labels, route }: LabeledRoute): string {
  return JSON.stringify([route.hosts, route.path, accessKeys.map((key) => labels[getRouteLabel(route.name, key)])]);
}

function lacksRestriction(successor: LabeledRoute | undefined, source: LabeledRoute, key: AccessKey): boolean {
  return successor === undefined || getMissingKeys(successor, source).includes(key);
}

/** Whether the route itself sets a restriction. */
export function isProtected({ labels, route }: LabeledRoute): boolean {
  return listAccessLabels(labels, route.name).length > 0;
}

export function listAccessLabels(labels: Labels, name: string): readonly (readonly [AccessKey, string])[] {
  return accessKeys.flatMap((key) => {
    const value = labels[getRouteLabel(name, key)];
    return isRestriction(value) ? [[key, value] as const] : [];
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
  return getMissingKeys(other, route).length > 0;
}

function getMissingKeys(other: LabeledRoute, route: LabeledRoute): readonly AccessKey[] {
  // A check compares the same two routes for each of their hosts, and comparing allow lists is slow.
  const results = comparisons.get(route) ?? new WeakMap<LabeledRoute, readonly AccessKey[]>();
  const keys = results.get(other) ?? listMissingRestrictions(other.labels, other.route.name, route).map(([key]) => key);
  comparisons.set(route, results.set(other, keys));
  return keys;
}

const comparisons = new WeakMap<LabeledRoute, WeakMap<LabeledRoute, readonly AccessKey[]>>();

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
