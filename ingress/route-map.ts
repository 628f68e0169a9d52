import type { Pausable } from "../base/pausable.ts";
import { getAuthKey, getCheckEntry } from "./forward-auth.ts";
import type { Backend } from "./layout.ts";
import type { ProxyState } from "./proxy-state.ts";
import { getOptionEntries, optionKeyPrefix } from "./runtime-options.ts";

/**
 * Maps "scheme://host/path/" to a backend. HAProxy selects the longest key that is a prefix of the request's
 * URL. The map also holds the other settings that change without a reload. It has two entries for each host of each
 * route, which can be over a million, so all work on it can be paused.
 */
export type RouteMap = ReadonlyMap<string, string>;

export const httpsRedirectBackend = "https-redirect";
/** The key "acme://host/" selects who responds to the host's ACME challenges. */
export const challengeScheme = "acme";
export const challengeResponders = { proxy: "proxy", task: "task" } as const;
/** The health check fails while this key exists. */
export const outOfServiceKey = "out-of-service";
export const unreachableKey = "unreachable-route";

export function* createRouteMap(
  { routes, isOutOfService, isCutOff }: ProxyState,
  layout: readonly Pick<Backend, "name" | "routeId" | "isRetired">[],
): Pausable<RouteMap> {
  const backends = new Map(
    layout.filter(({ isRetired }) => isRetired !== true).map(({ routeId, name }) => [routeId, name]),
  );
  const map = new Map<string, string>();
  const setAll = (entries: Readonly<Record<string, string>>): void => {
    for (const [key, value] of Object.entries(entries)) map.set(key, value);
  };
  const setIfMissing = (key: string, value: string): void => {
    if (!map.has(key)) map.set(key, value);
  };
  if (isOutOfService === true) map.set(outOfServiceKey, "true");
  if (isCutOff === true) map.set(unreachableKey, "true");
  for (const route of routes) {
    const { id, hosts, path, isHttps, usesAcme } = route;
    const backend = backends.get(id);
    if (backend === undefined) continue;
    setAll(getOptionEntries(route, backend));
    for (const host of hosts) {
      const url = `${host}${path === "/" ? "" : path.toLowerCase()}/`;
      // Add an HTTPS entry even for a route without TLS. Otherwise, an HTTPS request for this path would match another
      // route with a shorter prefix, and bypass this route's allow list and authentication.
      setIfMissing(`https://${url}`, backend);
      setIfMissing(`http://${url}`, isHttps ? httpsRedirectBackend : backend);
      const challengeKey = `${challengeScheme}://${host}/`;
      // The certificate of a wildcard is never ordered with an HTTP challenge.
      if (usesAcme === true && !host.startsWith("*")) map.set(challengeKey, challengeResponders.proxy);
      else setIfMissing(challengeKey, challengeResponders.task);
    }
    yield;
  }
  for (const { id, authTarget, options: { forwardAuth } = {} } of routes) {
    const backend = authTarget && backends.get(authTarget.routeId);
    if (authTarget === undefined || forwardAuth === undefined || backend === undefined) continue;
    map.set(getAuthKey(authTarget.routeId), backend);
    setAll(getCheckEntry(id, backend, authTarget.host, forwardAuth.path));
  }
  return map;
}

interface MapCommands {
  /** Run these commands before all other changes, so that no request bypasses a new limit or maintenance page. */
  readonly setOptions: readonly string[];
  /** Adds entries before it deletes any, and deletes options last. */
  readonly rest: readonly string[];
}

/**
 * HAProxy searches the whole map for each entry that it deletes or changes. This many comparisons take about a second,
 * during which no other change is applied, not even the address of a new task.
 */
const comparisonsMax = 50_000_000;

/** Returns the runtime API commands that turn one map into the other, or undefined if they would take too long. */
export function* diffRouteMaps(file: string, before: RouteMap, after: RouteMap): Pausable<MapCommands | undefined> {
  let updateCount = 0;
  const setOptions: string[] = [];
  const [puts, removals, optionRemovals]: [string[], string[], string[]] = [[], [], []];
  const isOption = (key: string): boolean => key.startsWith(optionKeyPrefix);
  yield* forEachEntry(after, (key, value) => {
    if (before.get(key) === value) return;
    if (before.has(key)) updateCount += 1;
    (isOption(key) ? setOptions : puts).push(`${before.has(key) ? "set" : "add"} map ${file} ${key} ${value}`);
  });
  yield* forEachEntry(before, (key) => {
    if (!after.has(key)) (isOption(key) ? optionRemovals : removals).push(`del map ${file} ${key}`);
  });
  const searchCount = updateCount + removals.length + optionRemovals.length;
  if (searchCount * Math.max(before.size, after.size) > comparisonsMax) return undefined;
  return { setOptions, rest: puts.concat(removals, optionRemovals.reverse()) };
}

export function formatRouteMap(map: RouteMap): Pausable<string> {
  return joinEntries(map, (key, value) => `${key} ${value}\n`, "");
}

/** Returns the map as a JSON object. */
export function* stringifyRouteMap(map: RouteMap): Pausable<string> {
  return `{${yield* joinEntries(map, (key, value) => `${JSON.stringify(key)}:${JSON.stringify(value)}`, ",")}}`;
}

function* joinEntries(
  map: RouteMap,
  format: (key: string, value: string) => string,
  separator: string,
): Pausable<string> {
  const [chunks, items]: [string[], string[]] = [[], []];
  yield* forEachEntry(map, (key, value) => {
    if (items.length === entriesPerStep) chunks.push(items.splice(0).join(separator));
    items.push(format(key, value));
  });
  return [...chunks, items.join(separator)].join(separator);
}

const entriesPerStep = 1_000;

function* forEachEntry(map: RouteMap, visit: (key: string, value: string) => void): Pausable<void> {
  let count = 0;
  for (const [key, value] of map) {
    visit(key, value);
    count += 1;
    if (count % entriesPerStep === 0) yield;
  }
}
