import { getAuthKey, getCheckEntry } from "./forward-auth.ts";
import type { Backend } from "./layout.ts";
import type { ProxyState } from "./proxy-state.ts";

/**
 * Maps "scheme://host/path/" to a backend. HAProxy selects the longest key that is a prefix of the request's
 * URL. The map also holds the other settings that change without a reload.
 */
export type RouteMap = Readonly<Record<string, string>>;

export const httpsRedirectBackend = "https-redirect";
/** The key "acme://host/" selects who responds to the host's ACME challenges. */
export const challengeScheme = "acme";
export const challengeResponders = { proxy: "proxy", task: "task" } as const;
/** The health check fails while this key exists. */
export const outOfServiceKey = "out-of-service";

export function createRouteMap(
  { routes, isOutOfService }: ProxyState,
  layout: readonly Pick<Backend, "name" | "routeId" | "isRetired">[],
): RouteMap {
  const backends = new Map(
    layout.filter(({ isRetired }) => isRetired !== true).map(({ routeId, name }) => [routeId, name]),
  );
  const map: Record<string, string> = isOutOfService === true ? { [outOfServiceKey]: "true" } : {};
  for (const { id, hosts, path, isHttps, usesAcme } of routes) {
    const backend = backends.get(id);
    if (backend === undefined) continue;
    for (const host of hosts) {
      const url = `${host}${path === "/" ? "" : path.toLowerCase()}/`;
      // Add an HTTPS entry even for a route without TLS. Otherwise, an HTTPS request for this path would match another
      // route with a shorter prefix, and bypass this route's allow list and authentication.
      map[`https://${url}`] ??= backend;
      map[`http://${url}`] ??= isHttps ? httpsRedirectBackend : backend;
      const challengeKey = `${challengeScheme}://${host}/`;
      // The certificate of a wildcard is never ordered with an HTTP challenge.
      if (usesAcme === true && !host.startsWith("*")) map[challengeKey] = challengeResponders.proxy;
      else map[challengeKey] ??= challengeResponders.task;
    }
  }
  for (const { id, authTarget, options: { forwardAuth } = {} } of routes) {
    const backend = authTarget && backends.get(authTarget.routeId);
    if (authTarget === undefined || forwardAuth === undefined || backend === undefined) continue;
    map[getAuthKey(authTarget.routeId)] = backend;
    Object.assign(map, getCheckEntry(id, backend, authTarget.host, forwardAuth.path));
  }
  return map;
}

/** Returns the runtime API commands that turn one map into the other. Entries are added before any are deleted. */
export function diffRouteMaps(file: string, before: RouteMap, after: RouteMap): readonly string[] {
  const changedEntries = Object.entries(after).filter(([key, backend]) => before[key] !== backend);
  const removedKeys = Object.keys(before).filter((key) => after[key] === undefined);
  return [
    ...changedEntries.map(
      ([key, backend]) => `${before[key] === undefined ? "add" : "set"} map ${file} ${key} ${backend}`,
    ),
    ...removedKeys.map((key) => `del map ${file} ${key}`),
  ];
}

export function formatRouteMap(map: RouteMap): string {
  return Object.entries(map)
    .map(([key, backend]) => `${key} ${backend}\n`)
    .join("");
}
