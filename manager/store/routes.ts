import type { Labels } from "../../model/cluster/meta.ts";
import {
  findClaimConflict,
  formatTls,
  getCoveringWildcard,
  type HostClaim,
  listHostClaims,
  listNewReferences,
  type RouteReference,
} from "../../model/http/claims.ts";
import { findContentProblem } from "../../model/http/file-content.ts";
import { isReservation } from "../../model/http/reservation.ts";
import { getAllHosts, type HttpRoute } from "../../model/http/route.ts";
import { listLabeledRoutes, listWeakenedUrls } from "../../model/http/serving-route.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import type { Config, Secret } from "../../model/service/secret.ts";
import type { Service, SharedSpec } from "../../model/service/service.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { invalid } from "../../model/shared/error.ts";
import { findPreview, isPreviewService } from "../../model/stack/preview.ts";
import { type IndexName, nameKey } from "./index.ts";
import { getPathKey, listOverlapKeys } from "./path-keys.ts";
import type { IndexedView } from "./reads.ts";
import { getHostNames, requireRoutesWithinLimits } from "./route-limits.ts";
import { groupKey } from "./table.ts";

/**
 * Throws if the routes exceed a limit of their stack, if a route's host belongs to another stack, or if a route refers
 * to a secret or config that is missing or unsuitable.
 */
export function requireUsableRoutes(view: IndexedView, spec: ServiceSpec, own: Service | undefined): void {
  requireRoutesWithinLimits(view, spec, own);
  for (const [claim] of Map.groupBy(listNewClaims(spec, own), ({ host }) => host).values())
    if (claim !== undefined) requireOwnHost(view, claim, { spec, own });
  for (const reference of listNewReferences(getServiceSettings(spec).routes, getRoutes(own))) {
    const { kind, name, label, use } = reference;
    const row = findReferencedSecretOrConfig(view, reference);
    if (row === undefined) throw invalid(`label ${label}: ${kind} not found: ${name}; create the ${kind} first`);
    const problem = findContentProblem(use, row.spec);
    if (problem !== undefined) throw invalid(`label ${label}: ${kind} ${name} ${problem}`);
  }
}

/**
 * Returns the route conflicts with other services in the same stack. Two routes conflict if they have the same host and
 * path, or the same host with different `tls` values.
 */
export function listRouteConflicts(view: IndexedView, spec: ServiceSpec, own: Service | undefined): Iterable<string> {
  return listClaimConflicts(view, listNewClaims(spec, own), own);
}

/**
 * Like `listRouteConflicts`, but ignores routes in which only `tls` changes. Services that share a host are updated one
 * at a time, so their `tls` values differ temporarily. Rejecting that difference would prevent them from ever switching
 * to a renewed certificate.
 */
export function findBlockingConflict(
  view: IndexedView,
  spec: ServiceSpec,
  own: Service | undefined,
): string | undefined {
  const existingClaimKeys = new Set(listExistingClaims(spec, own).map(({ host, path }) => host + path));
  const claims = listNewClaims(spec, own).filter(({ host, path }) => !existingClaimKeys.has(host + path));
  const [conflict] = listClaimConflicts(view, claims, own);
  return conflict;
}

/** Returns the hosts and paths of a previous spec that the service has given up to other services of its stack. */
export function listMovedClaims(view: IndexedView, previous: ServiceSpec, own: Service): readonly HostClaim[] {
  // Services without a stack are deployed separately, so their conflicts need a decision by the user.
  if (previous.Labels[stackLabel] === undefined) return [];
  const others = listHostSharers(view, own, previous).flatMap(listLabeledRoutes);
  const restored = listLabeledRoutes(previous.Labels);
  // A restored route can also take a part of another service's protected prefix or wildcard.
  const weakened = listWeakenedUrls(listLabeledRoutes(own.spec.Labels), restored, others).filter(
    ({ source, fallback }) => source.labels !== own.spec.Labels && restored.includes(fallback),
  );
  return listNewClaims(previous, own).filter((claim) => {
    if (hasClaim(own, claim)) return false;
    return (
      listClaimOwners(view, claim).some((other) => getStack(other.spec) === getStack(previous)) ||
      weakened.some(
        ({ host, fallback: { route } }) =>
          route.path.toLowerCase() === claim.path && [host, getCoveringWildcard(host)].includes(claim.host),
      )
    );
  });
}

/** Returns the services that have a route with exactly this host and path. */
export function listClaimOwners(view: IndexedView, claim: HostClaim): readonly Service[] {
  return view.find("service", "host", claim.host).filter((service) => hasClaim(service, claim));
}

function hasClaim(service: Service, { host, path }: HostClaim): boolean {
  return getRoutes(service).some((route) => route.path.toLowerCase() === path && getAllHosts(route).includes(host));
}

/** Yields the conflicts in the order of the claims. Most callers need only the first conflict. */
function* listClaimConflicts(
  view: IndexedView,
  claims: readonly HostClaim[],
  own: Service | undefined,
): Generator<string> {
  const [paths, tlsValues] = [new Set(claims.map(({ path }) => path)), new Set(claims.map(({ tls }) => tls))];
  const mayConflict = ({ path, tls }: HttpRoute): boolean =>
    paths.has(path.toLowerCase()) || tlsValues.size > 1 || !tlsValues.has(formatTls(tls));
  const claimsByHost = Map.groupBy(claims, ({ host }) => host);
  const conflicts = new Map<HostClaim, string[]>();
  for (const other of listRivals(view, claimsByHost, own)) {
    if (other.id === own?.id || isReservation(other.spec)) continue;
    for (const held of listHostClaims(getRoutes(other).filter(mayConflict)))
      for (const claim of claimsByHost.get(held.host) ?? []) {
        const conflict = findClaimConflict(claim, held, `service ${other.spec.Name}`);
        if (conflict === undefined) continue;
        if (claim === claims[0]) yield conflict;
        else if (conflicts.get(claim)?.push(conflict) === undefined) conflicts.set(claim, [conflict]);
      }
  }
  yield* claims.flatMap((claim) => conflicts.get(claim) ?? []);
}

/** Like `listHostUsers`, but may omit the services that cannot conflict with the claims. */
function listRivals(
  view: IndexedView,
  claimsByHost: ReadonlyMap<string, readonly HostClaim[]>,
  own: Service | undefined,
): readonly Service[] {
  const names = new Set(claimsByHost.keys());
  if (!isCrowded(view, names)) return listHostUsers(view, names);
  const [paths, tlsKeys] = [new Set<string>(), new Set<string>()];
  for (const [host, claims] of claimsByHost) {
    for (const { path } of claims) paths.add(path);
    for (const tls of new Set(claims.map((claim) => claim.tls)))
      for (const key of listOtherKeys(view, "hostTls", host, tls)) tlsKeys.add(key);
  }
  const candidates = new Set([
    ...[...paths].flatMap((path) => view.find("service", "routePath", getPathKey(path))),
    ...[...tlsKeys].flatMap((key) => view.find("service", "hostTls", key)),
  ]);
  const rivals = [...candidates].filter(
    (other) => other.id !== own?.id && !isReservation(other.spec) && usesAnyHost(other, names),
  );
  // The order decides which service an error names.
  return rivals.length <= 1 ? rivals : sortLikeHostUsers(view, names, rivals);
}

/** Keeps a result independent of how crowded a host is. This reads all users of the hosts. */
function sortLikeHostUsers(
  view: IndexedView,
  names: ReadonlySet<string>,
  services: readonly Service[],
): readonly Service[] {
  const ids = new Set(services.map(({ id }) => id));
  return listHostUsers(view, names).filter(({ id }) => ids.has(id));
}

/** Returns the services that have a route with one of these host names or wildcards. */
function listHostUsers(view: IndexedView, names: ReadonlySet<string>): readonly Service[] {
  if (names.size <= hostLookupsMax)
    return [...new Set([...names].flatMap((name) => view.find("service", "host", name)))];
  return view.find("service", "trait", "routed").filter((service) => usesAnyHost(service, names));
}

function usesAnyHost({ spec }: Service, names: ReadonlySet<string>): boolean {
  const hosts = getHostNames(spec);
  const [fewer, more] = hosts.size < names.size ? [hosts, names] : [names, hosts];
  for (const name of fewer) if (more.has(name)) return true;
  return false;
}

/** Each lookup in the index can return every service of a stack, so a single scan is cheaper for more names. */
const hostLookupsMax = 4;

function withCoveringWildcard(host: string): readonly string[] {
  return [host, getCoveringWildcard(host) ?? host];
}

export function findReferencedSecretOrConfig(
  view: IndexedView,
  { kind, name }: Pick<RouteReference, "kind" | "name">,
): Secret | Config | undefined {
  return view.find(kind, "name", nameKey(name)).find(({ spec }) => spec.Name === name);
}

/** Returns the labels of the other services whose routes match a host of this service, or of its `next` spec. */
export function listHostSharers(view: IndexedView, own: Service | undefined, next?: ServiceSpec): readonly Labels[] {
  const routes = [...getRoutes(own), ...(next ? getServiceSettings(next).routes : [])];
  return listHostUsers(view, listMatchingNames(view, routes, next ?? own?.spec)).flatMap(({ id, spec }) =>
    id === own?.id ? [] : [spec.Labels],
  );
}

/**
 * Like `listHostSharers`, but may omit the services that have no path above or below a path of this service. A deploy
 * can have thousands of services on one host.
 */
export function listUrlSharers(view: IndexedView, own: Service | undefined, next: ServiceSpec): readonly Labels[] {
  const routes = [...getRoutes(own), ...getServiceSettings(next).routes];
  const names = listMatchingNames(view, routes, next);
  if (!isCrowded(view, names)) return listHostSharers(view, own, next);
  const keys = [...new Set(routes.flatMap(listOverlapKeys))];
  const sharers = [...new Set(keys.flatMap((key) => view.find("service", "routePath", key)))].filter(
    (other) => other.id !== own?.id && usesAnyHost(other, names),
  );
  // Of two equal routes, the earlier route serves the requests.
  const paths = sharers.flatMap((other) => [...new Set(getRoutes(other).map(({ path }) => path.toLowerCase()))]);
  const hasEqualPaths = new Set(paths).size < paths.length;
  return (hasEqualPaths ? sortLikeHostUsers(view, names, sharers) : sharers).map(({ spec }) => spec.Labels);
}

/** Many services can also have the same path on different hosts, and then a lookup by host is cheaper than by path. */
function isCrowded(view: IndexedView, names: ReadonlySet<string>): boolean {
  let userCount = 0;
  return [...names].some((name) => view.has("service", "host", name, () => ++userCount <= hostUsersMax));
}

const hostUsersMax = 20;

/**
 * Returns the hosts of the routes, the wildcards above them, and the stack's hosts below them, which inherit from a
 * wildcard. The hosts of previews are omitted, because a preview must not block a change of production.
 */
function listMatchingNames(
  view: IndexedView,
  routes: readonly HttpRoute[],
  spec: SharedSpec | undefined,
): ReadonlySet<string> {
  const own = new Set([...new Set(routes.map(({ hosts }) => hosts))].flat());
  const users = [...own]
    .filter((host) => host.startsWith("*"))
    .flatMap((host) => view.find("service", "coveringWildcardStack", groupKey(host, spec ? getStack(spec) : "")));
  const names = new Set([...own].flatMap(withCoveringWildcard));
  for (const user of new Set(users))
    for (const host of getHostNames(user.spec))
      if (!names.has(host) && own.has(getCoveringWildcard(host) ?? "")) names.add(host);
  return names;
}

/** Whether any service has a route. */
export function hasRoutes(view: IndexedView): boolean {
  return view.has("service", "trait", "routed");
}

/** Returns the service's HTTP routes, or an empty list if the service has been removed. */
export function getRoutes(service: Service | undefined): readonly HttpRoute[] {
  return service === undefined || service.removedAt !== undefined ? [] : getServiceSettings(service.spec).routes;
}

/**
 * Returns the host claims that this spec adds. The service's existing claims are omitted, so that they are not
 * validated again and cannot make an unrelated update fail.
 */
function listNewClaims(spec: ServiceSpec, own: Service | undefined): readonly HostClaim[] {
  const getKey = ({ host, path, tls }: HostClaim): string => `${host} ${path} ${tls}`;
  const existingClaimKeys = new Set(listExistingClaims(spec, own).map(getKey));
  return listHostClaims(getServiceSettings(spec).routes).filter((claim) => !existingClaimKeys.has(getKey(claim)));
}

/**
 * Returns the host claims that the service already has. The list is empty if the update moves the service to another
 * stack.
 */
function listExistingClaims(spec: ServiceSpec, own: Service | undefined): readonly HostClaim[] {
  return own !== undefined && getStack(own.spec) === getStack(spec) ? listHostClaims(getRoutes(own)) : [];
}

/**
 * Throws if the host belongs to another stack. The error does not name that stack or its hosts, because the caller may
 * not be allowed to see them.
 */
function requireOwnHost(
  view: IndexedView,
  { host, label }: HostClaim,
  { spec, own }: { readonly spec: ServiceSpec; readonly own: Service | undefined },
): void {
  const wildcard = getCoveringWildcard(host);
  const listHolders = (index: "hostStack" | "coveringWildcardStack", name: string): readonly Service[] =>
    listOtherKeys(view, index, name, getStack(spec)).flatMap((key) =>
      view.find("service", index, key).filter(({ id }) => id !== own?.id),
    );
  // A stack and its previews may overlap through a wildcard. The proxy prefers the exact host.
  const isParent = (parent: SharedSpec, child: SharedSpec): boolean =>
    findPreview(view, child.Labels)?.parent === getStack(parent);
  // A preview keeps no other stack from adding a wildcard either.
  const yields = (other: Service): boolean => isPreviewService(view, other) && !isPreviewService(view, { spec });
  const overlapping =
    wildcard === undefined
      ? listHolders("coveringWildcardStack", host).filter((other) => !yields(other))
      : listHolders("hostStack", wildcard);
  const [holder] = [
    ...listHolders("hostStack", host),
    ...overlapping.filter((other) => !isParent(spec, other.spec) && !isParent(other.spec, spec)),
  ];
  if (holder === undefined) return;
  if (isParent(spec, holder.spec))
    throw invalid(
      `label ${label}: host ${host} is in use by a preview: run "skein stack rm ${getStack(holder.spec)}" first`,
    );
  const owner = getStack(spec) === "" ? "by a stack" : `outside stack ${getStack(spec)}`;
  throw invalid(`label ${label}: host ${host} is in use ${owner}; use another host, or remove the other route first`);
}

/** Returns the services outside the spec's stack that have exactly a host of this spec. */
export function listHostHolders(view: IndexedView, spec: ServiceSpec): readonly Service[] {
  const stack = getStack(spec);
  const hosts = new Set(getServiceSettings(spec).routes.flatMap(getAllHosts));
  const keys = [...hosts].flatMap((host) => listOtherKeys(view, "hostStack", host, stack));
  return [...new Set(keys.flatMap((key) => view.find("service", "hostStack", key)))];
}

/** Returns the keys of a host's group in the index, except the key for `value`. */
function listOtherKeys(view: IndexedView, index: IndexName<"service">, host: string, value: string): readonly string[] {
  return view.listKeys("service", index, host).filter((key) => key !== groupKey(host, value));
}

function getStack({ Labels }: SharedSpec): string {
  return Labels[stackLabel] ?? "";
}
