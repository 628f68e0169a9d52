import { getAllowList } from "../model/http/assigned-route.ts";
import { listHtpasswdLines } from "../model/http/file-content.ts";
import { duplicateRouteReason, type Rejection } from "../model/http/node-status.ts";
import { type AssignedRoute, getProxyFileId, type RoutesItem } from "../model/http/proxy-items.ts";
import { getRouteId } from "../model/http/route.ts";
import { compareByProtection } from "../model/http/route-index.ts";
import { findAuthRoute } from "../model/http/route-options.ts";
import type { Assignments } from "../model/task/assignment.ts";
import type { ProxyCertificate, ProxyRoute, ProxyState } from "./proxy-state.ts";

type ReadFile = (id: string) => string | undefined;

/**
 * Converts a node's assignments into the desired state of its proxy. `unresponsive` lists the mesh addresses of tasks
 * that do not respond. `isInMinority` is true if most other nodes do not respond.
 *
 * Some routes depend on files. After a reboot, these files are missing until the leader sends them again. In the
 * meantime, the affected routes deny all clients and are reported in `rejections`.
 */
export function buildProxyState(
  assignments: Assignments,
  unresponsive: ReadonlySet<string>,
  isInMinority = false,
): { readonly state: ProxyState; readonly rejections: readonly Rejection[] } {
  const read: ReadFile = (id) => {
    const item = assignments.get(`proxyFile/${id}`);
    return item?.kind === "proxyFile" ? item.content : undefined;
  };
  const services = [...assignments.values()].filter((item) => item.kind === "routes").sort(compareByAge);
  const routes: ProxyRoute[] = [];
  const firstHostsByRouteId = new Map<string, string | undefined>();
  const rejections: Rejection[] = [];
  const certificates = new Map<string, ProxyCertificate>();
  const owners = findOwners(services);
  const serviceNamesByRouteId = new Map<string, string | undefined>();
  for (const service of services) {
    let lacksCertificate = false;
    for (const { host, fileId } of service.certificates) {
      const pem = read(fileId);
      if (pem === undefined) lacksCertificate = true;
      else if (!certificates.has(host)) certificates.set(host, { host, pem, owner: service.serviceId });
    }
    for (const route of service.routes) {
      const id = getRouteId(service.serviceId, route);
      serviceNamesByRouteId.set(id, service.serviceName);
      const reason = findMissingFile(route, read, lacksCertificate);
      if (reason !== undefined) rejections.push({ kind: "route", id, reason });
      for (const proxyRoute of convertRoute(route, { id, replicas: service.replicas, read, unresponsive })) {
        const ownersByHost = owners.get(route.path.toLowerCase());
        const hosts = ownersByHost
          ? proxyRoute.hosts.filter((host) => ownersByHost.get(host) === id)
          : proxyRoute.hosts;
        if (hosts.length < proxyRoute.hosts.length)
          rejections.push({ kind: "route", id, reason: duplicateRouteReason });
        routes.push({ ...proxyRoute, hosts });
        firstHostsByRouteId.set(proxyRoute.id, hosts[0] ?? proxyRoute.hosts[0]);
      }
    }
  }
  const settings = assignments.get("proxySettings");
  const {
    trustedProxies = [],
    expectsProxyProtocol,
    acmeThumbprint,
  } = settings?.kind === "proxySettings" ? settings : {};
  const self = assignments.get("self");
  const { isDrained = false, hasNoDataPath = false } = self?.kind === "self" ? self : {};
  const hasUnreachableRoute = services
    .flatMap((service) => service.routes)
    .some(({ backends }) => backends.length > 0 && backends.every(({ address }) => unresponsive.has(address)));
  // The leader always sends the certificates that it lists, so only this node can be affected if they are missing.
  const lacksCertificates = services.some((service) =>
    service.certificates.some(({ fileId }) => read(fileId) === undefined),
  );
  // Finding a target reads all routes, and many routes have the same target.
  const authTargets = new Map<string, ProxyRoute["authTarget"]>();
  const resolvedRoutes = routes.map((route): ProxyRoute => {
    if (route.options?.forwardAuth === undefined) return route;
    const key = JSON.stringify(route.options.forwardAuth);
    if (!authTargets.has(key))
      authTargets.set(key, withAuthTarget(route, routes, { serviceNamesByRouteId, firstHostsByRouteId }).authTarget);
    const authTarget = authTargets.get(key);
    return authTarget === undefined ? route : { ...route, authTarget };
  });
  const authRouteIds = new Set(resolvedRoutes.map(({ authTarget }) => authTarget?.routeId));
  return {
    state: {
      // A renamed authentication service must respond to checks while its predecessor still has its hosts.
      routes: resolvedRoutes.filter(({ id, hosts }) => hosts.length > 0 || authRouteIds.has(id)),
      certificates: [...certificates.values()],
      trustedProxies,
      expectsProxyProtocol: expectsProxyProtocol === true,
      isOutOfService: lacksCertificates || isDrained || (hasNoDataPath && hasUnreachableRoute),
      // Both sides of a partition can have an unreachable route. A floating IP moves only if one side passes the check.
      isCutOff: isInMinority && hasUnreachableRoute,
      ...(acmeThumbprint !== undefined && { acmeThumbprint }),
    },
    rejections,
  };
}

interface RouteIndexes {
  readonly serviceNamesByRouteId: ReadonlyMap<string, string | undefined>;
  /** Also has the routes whose hosts all belong to older services. */
  readonly firstHostsByRouteId: ReadonlyMap<string, string | undefined>;
}

/** Leaves the target unset if the service has no route for the path, or a longer prefix hides it. The route is then rejected. */
function withAuthTarget(
  route: ProxyRoute,
  all: readonly ProxyRoute[],
  { serviceNamesByRouteId, firstHostsByRouteId }: RouteIndexes,
): ProxyRoute {
  const forwardAuth = route.options?.forwardAuth;
  if (forwardAuth === undefined) return route;
  const ownRoutes = all.filter(({ id }) => serviceNamesByRouteId.get(id) === forwardAuth.serviceName);
  const target = findAuthRoute(ownRoutes, forwardAuth);
  const host = target && firstHostsByRouteId.get(target.id);
  if (target === undefined || host === undefined) return route;
  const routesOfHost = all.filter(({ hosts }) => hosts.includes(host));
  if (findAuthRoute([target, ...routesOfHost], forwardAuth) !== target) return route;
  return { ...route, authTarget: { routeId: target.id, host: host.replace("*", "forward-auth") } };
}

function compareByAge(left: RoutesItem, right: RoutesItem): number {
  return left.createdAt - right.createdAt || (left.serviceId < right.serviceId ? -1 : 1);
}

/**
 * Returns the ID of the route that serves each host and path. During a deploy, two services can have the same URL. A protected
 * route then wins over a public route, and otherwise the route of the older service wins. The result is indexed by
 * path and then by host, and leaves out the paths that only one route has.
 */
function findOwners(servicesByAge: readonly RoutesItem[]): ReadonlyMap<string, ReadonlyMap<string, string>> {
  const owners = new Map<string, ReadonlyMap<string, string>>();
  const all = servicesByAge.flatMap(({ serviceId, routes }) =>
    routes.map((route) => ({ serviceId, route, rules: { ...route, allow: getAllowList(route) } })),
  );
  for (const [path, rivals] of Map.groupBy(all, ({ route }) => route.path.toLowerCase())) {
    if (rivals.length === 1) continue;
    const ownersByHost = new Map<string, string>();
    for (const { serviceId, route } of rivals.sort((left, right) => compareByProtection(left.rules, right.rules)))
      for (const host of [...route.hosts, ...route.redirectFrom])
        if (!ownersByHost.has(host)) ownersByHost.set(host, getRouteId(serviceId, route));
    owners.set(path, ownersByHost);
  }
  return owners;
}

function findMissingFile(
  { tls, authSecretName }: AssignedRoute,
  read: ReadFile,
  lacksCertificate: boolean,
): string | undefined {
  const missingSecretName = [tls.kind === "secret" ? tls.secretName : undefined, authSecretName].find(
    (name) => name !== undefined && read(getProxyFileId("secret", name)) === undefined,
  );
  if (missingSecretName !== undefined) return `secret ${missingSecretName} is not available on this node`;
  return tls.kind !== "off" && lacksCertificate
    ? "the certificate is not available until this node connects to the leader"
    : undefined;
}

interface RouteContext {
  readonly id: string;
  readonly replicas: number;
  readonly read: ReadFile;
  readonly unresponsive: ReadonlySet<string>;
}

function convertRoute(route: AssignedRoute, { id, replicas, read, unresponsive }: RouteContext): readonly ProxyRoute[] {
  const { hosts, path, stripPath, isHttp2, isSticky, authSecretName, maintenance, redirectFrom, backends } = route;
  const allow = getAllowList(route);
  const isHttps = route.tls.kind !== "off";
  const usesAcme = route.tls.kind === "auto";
  // Skip unresponsive tasks. If all tasks are unresponsive, use them anyway, because the fault may be on this node.
  const responsiveBackends = backends.filter(({ address }) => !unresponsive.has(address));
  const endpoints = (responsiveBackends.length > 0 ? responsiveBackends : backends).map(({ address, port }) => ({
    address,
    port,
  }));
  const page =
    maintenance?.configName === undefined ? undefined : read(getProxyFileId("config", maintenance.configName));
  const errorPageName = route.options?.errorPageConfigName;
  const errorPage = errorPageName === undefined ? undefined : read(getProxyFileId("config", errorPageName));
  const forwardingRoute: ProxyRoute = {
    id,
    hosts,
    path,
    isHttps,
    usesAcme,
    endpoints,
    replicas,
    stripPath,
    isHttp2,
    isSticky,
    ...(allow !== undefined && { allow }),
    // If the basic authentication secret is missing, the user list is empty, so all requests are denied.
    ...(authSecretName !== undefined && {
      users: listHtpasswdLines(read(getProxyFileId("secret", authSecretName)) ?? ""),
    }),
    ...(maintenance !== undefined && { maintenancePage: page ?? "" }),
    ...(errorPage !== undefined && { errorPage }),
    ...(route.options !== undefined && { options: route.options }),
  };
  const [redirectTo] = hosts;
  if (redirectFrom.length === 0 || redirectTo === undefined) return [forwardingRoute];
  return [
    forwardingRoute,
    { id: `${id}/redirect`, hosts: redirectFrom, path, isHttps, usesAcme, endpoints: [], replicas: 0, redirectTo },
  ];
}
