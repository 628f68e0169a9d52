import type { Labels } from "../cluster/meta.ts";
import { stackLabel } from "../labels/affinity.ts";
import { splitPreviewStack } from "../shared/preview.ts";
import { getCoveringWildcard } from "./claims.ts";
import { isReservation } from "./reservation.ts";
import {
  type AccessKey,
  accessKeys,
  getRouteLabel,
  type HttpRoute,
  isRestriction,
  parseStoredRoutes,
} from "./route.ts";
import { hasHost, RouteIndex } from "./route-index.ts";
import { findAuthRoute } from "./route-options.ts";

/*
 * A route takes each of `allow`, `auth` and `forward-auth` from the nearest route above it that sets the key, unless it
 * sets the key itself. The value `off` counts as a setting. The routes above a route are those that would get its
 * requests if it did not exist.
 */

interface Entry {
  readonly labels: Labels;
  readonly route: HttpRoute;
}

/** The route that sets each restriction of a URL. */
export type AccessSources<Source extends Entry = Entry> = ReadonlyMap<AccessKey, Source>;

/** Every host of a route reads the same settings. */
const settingsByEntry = new WeakMap<Entry, ReadonlyMap<AccessKey, string | undefined>>();

function getSetting(entry: Entry, key: AccessKey): string | undefined {
  let settings = settingsByEntry.get(entry);
  if (settings === undefined) {
    settings = new Map(accessKeys.map((each) => [each, entry.labels[getRouteLabel(entry.route.name, each)]]));
    settingsByEntry.set(entry, settings);
  }
  const value = settings.get(key);
  return value === "inherit" ? undefined : value;
}

function hasAccessSetting(entry: Entry): boolean {
  return accessKeys.some((key) => getSetting(entry, key) !== undefined);
}

/** Returns the routes that can affect other routes. */
export function indexAccessSettings<Source extends Entry>(entries: readonly Source[]): RouteIndex<Source> {
  return new RouteIndex(entries.filter(hasAccessSetting));
}

/** Returns the sources of the route's own and inherited restrictions on one of its hosts. */
export function findAccessSources<Source extends Entry>(
  settings: RouteIndex<Source>,
  entry: Source,
  host: string,
): AccessSources<Source> {
  const chain = [entry, ...listRoutesAbove(settings, entry.route, host)];
  const sources = new Map<AccessKey, Source>();
  for (const key of accessKeys) {
    const source = chain.find((each) => getSetting(each, key) !== undefined);
    if (source !== undefined && getSetting(source, key) !== "off") sources.set(key, source);
  }
  return sources;
}

function listRoutesAbove<Source extends Entry>(
  index: RouteIndex<Source>,
  own: HttpRoute,
  host: string,
): readonly Source[] {
  // A wildcard never gets a request that a route of the host matches, and a route with the same URL is a rival.
  const isExact = hasHost(own, host);
  return index
    .listMatches(host, own.path)
    .filter(({ route }) => (hasHost(route, host) === isExact ? route.path.length < own.path.length : isExact));
}

/**
 * Finds a protected path of a wildcard that a route of the same service and port serves without that protection. The
 * proxy prefers the route of the exact host, which cannot inherit a restriction that covers only a part of it.
 */
export function findBypassedPath(
  labels: Labels,
  others: readonly Entry[],
):
  | { readonly host: string; readonly source: HttpRoute; readonly route: HttpRoute; readonly key: AccessKey }
  | undefined {
  const own = parseStoredRoutes(labels).map((route) => ({ labels, route }));
  const [routes, settings] = [new RouteIndex([...own, ...others]), indexAccessSettings([...own, ...others])];
  const hosts = new Set(own.flatMap(({ route }) => route.hosts));
  const hostsByWildcard = Map.groupBy(hosts, getCoveringWildcard);
  for (const source of own.filter(hasAccessSetting))
    for (const host of source.route.hosts.flatMap((wildcard) => hostsByWildcard.get(wildcard) ?? [])) {
      const serving = routes.find(host, source.route.path);
      if (serving?.labels !== labels || serving.route.port !== source.route.port) continue;
      if (serving.route.path.length >= source.route.path.length) continue;
      const applied = findAccessSources(settings, serving, host);
      const key = accessKeys.find(
        (each) => isRestriction(getSetting(source, each)) && !applied.has(each) && getSetting(serving, each) !== "off",
      );
      if (key !== undefined) return { host, source: source.route, route: serving.route, key };
    }
  return undefined;
}

interface NamedSpec {
  readonly Name: string;
  readonly Labels: Labels;
}

/** Some hosts of a route, and the restrictions that the route inherits on these hosts. */
export interface Inheritance {
  readonly hosts: readonly string[];
  readonly sources: AccessSources;
  /** Whether a reservation holds the place of the protected route above, or a preview has lost that route. */
  readonly isClosed: boolean;
}

/** Whether a change of this service can change the protection of another route. */
export function affectsOtherRoutes(spec: NamedSpec): boolean {
  return isReservation(spec) || listEntries(spec).some(hasAccessSetting);
}

/** A route inherits within its stack. A preview also inherits from its parent, whose wildcard may cover its host. */
function listSourceStacks(spec: NamedSpec): readonly string[] {
  const stack = getStack(spec);
  const parent = splitPreviewStack(stack)?.parent;
  return parent === undefined ? [stack] : [stack, parent];
}

type StackIndexes = Readonly<Record<"settings" | "reservations", RouteIndex<Entry>>>;

function hasRoutesAbove({ settings, reservations }: StackIndexes, route: HttpRoute): boolean {
  return [settings, reservations].some(
    (index) =>
      index.mayHaveFallback(route.path) && route.hosts.some((host) => listRoutesAbove(index, route, host).length > 0),
  );
}

/** Resolves inheritance among the routes of these services. */
export class InheritedAccess {
  readonly #sourcesByStack: ReadonlyMap<string, readonly NamedSpec[]>;
  readonly #indexes = new Map<string, StackIndexes>();

  constructor(specs: readonly NamedSpec[]) {
    this.#sourcesByStack = Map.groupBy(specs.filter(affectsOtherRoutes), getStack);
  }

  #getIndexes(spec: NamedSpec): StackIndexes | undefined {
    const known = this.#indexes.get(getStack(spec));
    if (known !== undefined) return known;
    const sources = listSourceStacks(spec).flatMap((stack) => this.#sourcesByStack.get(stack) ?? []);
    if (sources.length === 0) return undefined;
    const indexes = {
      settings: indexAccessSettings(sources.flatMap(listEntries)),
      reservations: new RouteIndex(sources.filter(isReservation).flatMap(listEntries)),
    };
    this.#indexes.set(getStack(spec), indexes);
    return indexes;
  }

  /** Whether one of these services has a route above a route of `spec`, and can therefore change its protection. */
  reaches(spec: NamedSpec): boolean {
    const stack = this.#getIndexes(spec);
    return stack !== undefined && parseStoredRoutes(spec.Labels).some((route) => hasRoutesAbove(stack, route));
  }

  /** Groups the route's hosts by their inherited restrictions. The first group has the first host. */
  list(spec: NamedSpec, route: HttpRoute): readonly Inheritance[] {
    const groups = this.#groupHosts(spec, route);
    const hasLostAccess = needsParentAccess(spec, route) && groups.every(({ sources }) => sources.size === 0);
    return hasLostAccess ? [{ hosts: route.hosts, sources: new Map(), isClosed: true }] : groups;
  }

  #groupHosts(spec: NamedSpec, route: HttpRoute): readonly Inheritance[] {
    const stack = this.#getIndexes(spec);
    if (stack === undefined || isReservation(spec) || !hasRoutesAbove(stack, route))
      return [{ hosts: route.hosts, sources: new Map(), isClosed: false }];
    const entry = { labels: spec.Labels, route };
    const groups: (Inheritance & { readonly hosts: string[] })[] = [];
    for (const host of route.hosts) {
      const sources = new Map(
        [...findAccessSources(stack.settings, entry, host)].filter(
          ([key, source]) => source !== entry && !(key === "forward-auth" && servesSignIn(spec, route, source)),
        ),
      );
      const isClosed =
        sources.size === 0 && !hasAccessSetting(entry) && listRoutesAbove(stack.reservations, route, host).length > 0;
      const group = groups.find(
        (other) =>
          other.isClosed === isClosed && accessKeys.every((key) => other.sources.get(key) === sources.get(key)),
      );
      if (group === undefined) groups.push({ hosts: [host], sources, isClosed });
      else group.hosts.push(host);
    }
    return groups;
  }

  /** Returns the route with its inherited restrictions. If these differ between hosts, further parts are named `NAME/2`. */
  apply(spec: NamedSpec, route: HttpRoute): readonly HttpRoute[] {
    return this.list(spec, route).map(({ hosts, sources, isClosed }, index) => {
      const { allow } = sources.get("allow")?.route ?? {};
      const { authSecretName } = sources.get("auth")?.route ?? {};
      const { forwardAuth } = sources.get("forward-auth")?.route.options ?? {};
      return {
        ...(isClosed && { maintenance: {} }),
        ...route,
        hosts,
        ...(index > 0 && { name: `${route.name}/${index + 1}`, redirectFrom: [] }),
        ...(allow !== undefined && { allow }),
        ...(authSecretName !== undefined && { authSecretName }),
        ...(forwardAuth !== undefined && { options: { ...route.options, forwardAuth } }),
      };
    });
  }
}

/** The deploy of a preview sets `inherit` on the keys that the parent's wildcard restricts at that time. */
function needsParentAccess(spec: NamedSpec, { name }: HttpRoute): boolean {
  const isMarked = accessKeys.some((key) => spec.Labels[getRouteLabel(name, key)] === "inherit");
  return isMarked && splitPreviewStack(getStack(spec)) !== undefined;
}

/** The sign-in pages cannot require a session. In a service that checks its own routes, only the check is exempt. */
function servesSignIn({ Name, Labels }: NamedSpec, route: HttpRoute, source: Entry): boolean {
  const forwardAuth = source.route.options?.forwardAuth;
  if (forwardAuth?.serviceName !== Name) return false;
  return source.labels !== Labels || findAuthRoute(parseStoredRoutes(Labels), forwardAuth)?.name === route.name;
}

function listEntries({ Labels }: NamedSpec): readonly Entry[] {
  return parseStoredRoutes(Labels).map((route) => ({ labels: Labels, route }));
}

function getStack({ Labels }: NamedSpec): string {
  return Labels[stackLabel] ?? "";
}

export function getInheritedAccess(
  services: Iterable<{ readonly spec: NamedSpec; readonly removedAt?: number }>,
): InheritedAccess {
  return new InheritedAccess([...services].flatMap(({ spec, removedAt }) => (removedAt === undefined ? [spec] : [])));
}
