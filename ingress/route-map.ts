import { getAuthKey, getCheckEntry } from "./forward-auth.ts";
import type { Backend } from "./layout.ts";
import type { ProxyState } from "./proxy-state.ts";
import { getOptionEntries, optionKeyPrefix } from "./runtime-options.ts";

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
export const unreachableKey = "unreachable-route";

export function createRouteMap(
  { routes, isOutOfService, isCutOff }: ProxyState,
  layout: readonly Pick<Backend, "name" | "routeId" | "isRetired">[],
): RouteMap {
  const backends = new Map(
    layout.filter(({ isRetired }) => isRetired !== true).map(({ routeId, name }) => [routeId, name]),
  );
  const map: Record<string, string> = isOutOfService === true ? { [outOfServiceKey]: "true" } : {};
  if (isCutOff === true) map[unreachableKey] = "true";
  for (const route of routes) {
    const { id, hosts, path, isHttps, usesAcme } = route;
    const backend = backends.get(id);
    if (backend === undefined) continue;
    Object.assign(map, getOptionEntries(route, backend));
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

interface MapCommands {
  /** Run these commands before all other changes, so that no request bypasses a new limit or maintenance page. */
  readonly setOptions: readonly string[];
  /** Adds entries before it deletes any, and deletes options last. */
  readonly rest: readonly string[];
}

/** Returns the runtime API commands that turn one map into the other. */
export function diffRouteMaps(file: string, before: RouteMap, after: RouteMap): MapCommands {
  const changedKeys = Object.keys(after).filter((key) => before[key] !== after[key]);
  const removedKeys = Object.keys(before).filter((key) => after[key] === undefined);
  const isOption = (key: string): boolean => key.startsWith(optionKeyPrefix);
  const put = (key: string): string => `${before[key] === undefined ? "add" : "set"} map ${file} ${key} ${after[key]}`;
  const remove = (key: string): string => `del map ${file} ${key}`;
  return {
    setOptions: changedKeys.filter(isOption).map(put),
    rest: [
      ...changedKeys.filter((key) => !isOption(key)).map(put),
      ...removedKeys.filter((key) => !isOption(key)).map(remove),
      ...removedKeys.filter(isOption).toReversed().map(remove),
    ],
  };
}

export function formatRouteMap(map: RouteMap): string {
  return Object.entries(map)
    .map(([key, backend]) => `${key} ${backend}\n`)
    .join("");
}
