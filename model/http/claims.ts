import type { RouteTls } from "../labels/table/route-values.ts";
import { invalid } from "../shared/error.ts";
import { getAllHosts, getRouteLabel, type HttpRoute } from "./route.ts";

/** The TCP ports of the proxy. They are reserved on all nodes while any route exists. */
export const proxyPorts = { http: 80, https: 443 } as const;

/** A combination of hostname and path that an HTTP route serves. */
export interface HostClaim {
  /** The service label in which the hostname is specified. */
  readonly label: string;
  readonly host: string;
  /** In lowercase, because the proxy ignores case. */
  readonly path: string;
  /** The value of the route's `tls` label. */
  readonly tls: string;
}

export function listHostClaims(routes: readonly HttpRoute[]): readonly HostClaim[] {
  return routes.flatMap((route) => {
    const [path, tls] = [route.path.toLowerCase(), formatTls(route.tls)];
    const toClaims = (label: string, hosts: readonly string[]) => hosts.map((host) => ({ label, host, path, tls }));
    return [
      ...toClaims(getRouteLabel(route.name, "host"), route.hosts),
      ...toClaims(getRouteLabel(route.name, "redirect-from"), route.redirectFrom),
    ];
  });
}

/**
 * Returns the reason why two routes conflict over a host and path, or undefined if they do not conflict. `holder` names
 * the owner of the `other` route.
 */
export function findClaimConflict(
  claim: HostClaim,
  other: HostClaim,
  holder: string = other.label,
): string | undefined {
  const { label, host, path, tls } = claim;
  if (host !== other.host) return undefined;
  if (path === other.path)
    return `label ${label}: host ${host} with path ${path} is already in use by ${holder}; use another host or path`;
  if (tls === other.tls) return undefined;
  return `label ${label}: host ${host} has tls=${tls} here, but tls=${other.tls} in ${holder}; use the same value for all routes of a host`;
}

/** Lists each claim that conflicts with an earlier claim. Takes linear time, because a host can have thousands of paths. */
export function listClaimConflicts<Claim extends HostClaim>(
  claims: readonly Claim[],
  getHolder: (other: Claim) => string,
): readonly { readonly claim: Claim; readonly reason: string }[] {
  return [...Map.groupBy(claims, ({ host }) => host).values()].flatMap((claimsForHost) => {
    const firstByPath = new Map<string, Claim>();
    const firstByTls = new Map<string, Claim>();
    return claimsForHost.flatMap((claim) => {
      const other = firstByPath.get(claim.path) ?? [...firstByTls.values()].find(({ tls }) => tls !== claim.tls);
      if (!firstByPath.has(claim.path)) firstByPath.set(claim.path, claim);
      if (!firstByTls.has(claim.tls)) firstByTls.set(claim.tls, claim);
      const reason = other && findClaimConflict(claim, other, getHolder(other));
      return reason === undefined ? [] : [{ claim, reason }];
    });
  });
}

/** Throws INVALID if two of a service's routes conflict with each other. */
export function rejectConflictingRoutes(routes: readonly HttpRoute[]): void {
  const [conflict] = listClaimConflicts(listHostClaims(routes), ({ label }) => label);
  if (conflict !== undefined) throw invalid(conflict.reason);
}

/**
 * Returns the wildcard name that matches the host. Returns undefined if the host is itself a wildcard or contains no
 * dot.
 */
export function getCoveringWildcard(host: string): string | undefined {
  const dot = host.indexOf(".");
  return dot <= 0 || host.startsWith("*.") ? undefined : `*${host.slice(dot)}`;
}

/** A route's reference to a secret or config. */
export interface RouteReference {
  readonly kind: "secret" | "config";
  readonly name: string;
  readonly use: "tls" | "auth" | "maintenance" | "error-page";
  readonly label: string;
  readonly hosts: readonly string[];
}

export function listRouteReferences(routes: readonly HttpRoute[]): readonly RouteReference[] {
  return routes.flatMap((route) => {
    const toReferences = (kind: RouteReference["kind"], use: RouteReference["use"], name: string | undefined) =>
      name === undefined ? [] : [{ kind, name, use, label: getRouteLabel(route.name, use), hosts: getAllHosts(route) }];
    return [
      ...toReferences("secret", "tls", route.tls.kind === "secret" ? route.tls.secretName : undefined),
      ...toReferences("secret", "auth", route.authSecretName),
      ...toReferences("config", "maintenance", route.maintenance?.configName),
      ...toReferences("config", "error-page", route.options?.errorPageConfigName),
    ];
  });
}

/**
 * Returns the secret and config references that are in `routes` but not in `before`. A reference is also new if its
 * purpose or hosts have changed.
 */
export function listNewReferences(
  routes: readonly HttpRoute[],
  before: readonly HttpRoute[],
): readonly RouteReference[] {
  const getKey = ({ use, name, hosts }: RouteReference): string => `${use} ${name} ${hosts.join()}`;
  const previousKeys = new Set(listRouteReferences(before).map(getKey));
  return listRouteReferences(routes).filter((reference) => !previousKeys.has(getKey(reference)));
}

export function formatTls(tls: RouteTls): string {
  return tls.kind === "secret" ? `secret:${tls.secretName}` : tls.kind;
}
