import type { Labels } from "../cluster/meta.ts";
import { getCoveringWildcard } from "./claims.ts";
import { accessKeys, getRouteLabel, type HttpRoute, parseStoredRoutes } from "./route.ts";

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

/** Like `findServingRoute`, for the routes of several services. The earlier of two equal routes wins. */
export function findLabeledRoute<T extends LabeledRoute>(all: readonly T[], host: string, path: string): T | undefined {
  const routes = all.map(({ route }) => route);
  const serving = findServingRoute(routes, host, path);
  return all.find(({ route }) => route === serving);
}

export function listLabeledRoutes(labels: Labels): readonly LabeledRoute[] {
  return parseStoredRoutes(labels).map((route) => ({ labels, route }));
}

/** Whether the route has exactly this host and path, as opposed to a wildcard or a shorter prefix. */
export function hasUrl(route: HttpRoute, host: string, path: string): boolean {
  return route.hosts.includes(host) && route.path.toLowerCase() === path.toLowerCase();
}

/** Returns the keys that restrict access to the route. */
export function listAccessKeys({ labels, route }: LabeledRoute): readonly string[] {
  return accessKeys.filter((key) => labels[getRouteLabel(route.name, key)] !== undefined);
}

/** Whether `other` lacks a kind of restriction that `route` has. */
export function isLessRestricted(other: LabeledRoute, route: LabeledRoute): boolean {
  const otherKeys = listAccessKeys(other);
  return listAccessKeys(route).some((key) => !otherKeys.includes(key));
}
