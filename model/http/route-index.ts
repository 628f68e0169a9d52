import { getCoveringWildcard } from "./claims.ts";
import type { HttpRoute } from "./route.ts";

export interface RouteUrl {
  readonly host: string;
  readonly path: string;
}

type AccessRules = Pick<HttpRoute, "authSecretName" | "options"> & { readonly allow?: HttpRoute["allow"] | undefined };

/** Sorts the routes that have `allow`, `auth` or `forward-auth` first. */
export function compareByProtection(left: AccessRules, right: AccessRules): number {
  const isPublic = ({ allow, authSecretName, options }: AccessRules): boolean =>
    (allow ?? authSecretName ?? options?.forwardAuth) === undefined;
  return Number(isPublic(left)) - Number(isPublic(right));
}

/**
 * Finds the routes of several services by host and path. Creating an index takes one step per route, however many hosts
 * the routes have, because the hosts of a path are indexed only when a lookup needs them.
 */
export class RouteIndex<Entry extends { readonly route: HttpRoute }> {
  readonly #entriesByPrefix: ReadonlyMap<string, readonly Entry[]>;
  readonly #hostsByPrefix = new Map<string, ReadonlyMap<string, readonly Entry[]>>();
  /** The indexed prefixes of each path that was looked up, longest first. */
  readonly #prefixesByPath = new Map<string, readonly string[]>();
  #sortedPrefixes: readonly string[] | undefined;
  #hasWildcard: boolean | undefined;

  constructor(entries: readonly Entry[]) {
    this.#entriesByPrefix = Map.groupBy(entries, ({ route }) => toPrefix(route.path));
  }

  /**
   * Selects a route as the proxy does: by the longest prefix, and by a wildcard only if no route of the host matches. Of
   * two equal routes, a protected route wins, and then the earlier route.
   */
  find(host: string, path: string): Entry | undefined {
    return this.#findByName(host, path) ?? this.#findByName(getCoveringWildcard(host), path);
  }

  /** Returns every route that would serve the URL if it were the only route, in the order in which `find` prefers them. */
  listMatches(host: string, path: string): readonly Entry[] {
    const prefixes = this.#listPrefixes(path);
    const matches = new Set<Entry>();
    for (const name of [host, getCoveringWildcard(host)])
      for (const prefix of prefixes) for (const entry of this.#getEntries(prefix, name)) matches.add(entry);
    return [...matches];
  }

  /** Returns the routes of any host whose prefix matches this path. */
  listAbove(path: string): readonly Entry[] {
    return this.#listPrefixes(path).flatMap((prefix) => this.#entriesByPrefix.get(prefix) ?? []);
  }

  /** False if only a route with the same host and path can match a URL with this path. Does not depend on the hosts. */
  mayHaveFallback(path: string): boolean {
    const prefixes = this.#listPrefixes(path);
    if (prefixes.some((prefix) => prefix !== toPrefix(path))) return true;
    this.#hasWildcard ??= [...this.#entriesByPrefix.values()].flat().some(({ route }) => hasWildcard(route));
    return prefixes.length > 0 && this.#hasWildcard;
  }

  /** Returns the routes of any host that start within this path, and have a longer path. */
  listBelow(path: string): readonly Entry[] {
    this.#sortedPrefixes ??= [...this.#entriesByPrefix.keys()].sort();
    const [sorted, own] = [this.#sortedPrefixes, toPrefix(path)];
    let [start, end] = [0, sorted.length];
    while (start < end) {
      const middle = (start + end) >> 1;
      if ((sorted[middle] ?? "") <= own) start = middle + 1;
      else end = middle;
    }
    while (sorted[end]?.startsWith(own) === true) end += 1;
    return sorted.slice(start, end).flatMap((prefix) => this.#entriesByPrefix.get(prefix) ?? []);
  }

  /**
   * Returns the route's own URLs, and the URLs within the route at which an indexed route starts. The same route serves
   * everything between two such URLs.
   */
  *listUrls(route: HttpRoute): Generator<RouteUrl> {
    const below = this.listBelow(route.path);
    const others = hasWildcard(route) ? [...this.listAbove(route.path), ...below] : below;
    for (const host of route.hosts) {
      yield { host, path: route.path };
      const wildcard = getCoveringWildcard(host) ?? host;
      const seen = new Set([host + route.path]);
      for (const { route: other } of others) {
        const { names, namesByWildcard } = indexHosts(other);
        const path = other.path.length > route.path.length ? other.path : route.path;
        const covered = namesByWildcard.get(host) ?? [];
        for (const name of names.has(host) || names.has(wildcard) ? [host, ...covered] : covered) {
          if (seen.has(name + path)) continue;
          seen.add(name + path);
          yield { host: name, path };
        }
      }
    }
  }

  #findByName(name: string | undefined, path: string): Entry | undefined {
    for (const prefix of this.#listPrefixes(path)) {
      const [entry] = this.#getEntries(prefix, name);
      if (entry !== undefined) return entry;
    }
    return undefined;
  }

  #listPrefixes(path: string): readonly string[] {
    const known = this.#prefixesByPath.get(path);
    if (known !== undefined) return known;
    const [requested, prefixes]: [string, string[]] = [toPrefix(path), []];
    for (let end = requested.indexOf("/"); end >= 0; end = requested.indexOf("/", end + 1))
      if (this.#entriesByPrefix.has(requested.slice(0, end + 1))) prefixes.unshift(requested.slice(0, end + 1));
    this.#prefixesByPath.set(path, prefixes);
    return prefixes;
  }

  #getEntries(prefix: string, name: string | undefined): readonly Entry[] {
    const entries = this.#entriesByPrefix.get(prefix) ?? [];
    const [only] = entries;
    if (name === undefined || only === undefined) return [];
    if (entries.length === 1) return hasHost(only.route, name) ? entries : [];
    const hosts = this.#hostsByPrefix.get(prefix) ?? groupByHost(entries);
    this.#hostsByPrefix.set(prefix, hosts);
    return hosts.get(name) ?? [];
  }
}

export function hasHost(route: HttpRoute, host: string): boolean {
  return indexHosts(route).names.has(host);
}

export function hasWildcard({ hosts }: HttpRoute): boolean {
  return hosts.some((host) => host.startsWith("*"));
}

/** The proxy ignores case, and matches whole segments. */
function toPrefix(path: string): string {
  return path === "/" ? path : `${path.toLowerCase()}/`;
}

function groupByHost<Entry extends { readonly route: HttpRoute }>(
  entries: readonly Entry[],
): ReadonlyMap<string, readonly Entry[]> {
  const groups = new Map<string, Entry[]>();
  for (const entry of entries.toSorted((left, right) => compareByProtection(left.route, right.route)))
    for (const host of entry.route.hosts) if (groups.get(host)?.push(entry) === undefined) groups.set(host, [entry]);
  return groups;
}

interface HostIndex {
  readonly names: ReadonlySet<string>;
  readonly namesByWildcard: ReadonlyMap<string | undefined, readonly string[]>;
}

const hostIndexes = new WeakMap<readonly string[], HostIndex>();

function indexHosts({ hosts }: HttpRoute): HostIndex {
  const known = hostIndexes.get(hosts);
  if (known !== undefined) return known;
  const index = { names: new Set(hosts), namesByWildcard: Map.groupBy(hosts, getCoveringWildcard) };
  hostIndexes.set(hosts, index);
  return index;
}
