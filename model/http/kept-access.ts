import type { Labels } from "../cluster/meta.ts";
import type { Service } from "../service/service.ts";
import { getAutomaticRollback } from "../service/update-failure.ts";
import { accessKeys, getRouteLabel, type HttpRoute, parseStoredRoutes, routeKeys } from "./route.ts";
import { RouteIndex } from "./route-index.ts";
import {
  findServingRoute,
  hasUrl,
  type LabeledRoute,
  listAccessLabels,
  listLabeledRoutes,
  listMissingRestrictions,
  listWeakenedUrls,
} from "./serving-route.ts";

/*
 * An update's labels take effect at once, long before its tasks fail. An automatic rollback must therefore not revert
 * the labels that restrict access: it would make a protected URL public, although no user has asked for that.
 */

export interface KeptAccess {
  readonly labels: Labels;
  /** The names of the `allow`, `auth` and `forward-auth` labels that differ from the previous spec. */
  readonly keptLabels: readonly string[];
}

/**
 * Returns the `previous` labels of a service, with the access restrictions of the `failed` update. `others` holds the
 * labels of the other services on the same hosts.
 */
export function keepAccessRestrictions(previous: Labels, failed: Labels, others: readonly Labels[]): KeptAccess {
  const [restoredRoutes, failedRoutes] = [parseStoredRoutes(previous), parseStoredRoutes(failed)];
  const otherIndex = new RouteIndex(others.flatMap(listLabeledRoutes));
  const labels = { ...previous };
  for (const route of restoredRoutes) {
    const successors = route.hosts.flatMap((host) => findServingRoute(failedRoutes, host, route.path) ?? []);
    // If the update moved the route to another URL, the previous URL would serve the same application again.
    if (successors.length < route.hosts.length)
      successors.push(...failedRoutes.filter(({ name }) => name === route.name));
    for (const successor of successors) restrict(labels, route.name, { labels: failed, route: successor });
  }
  // The rollback removes a new route such as "/admin", whose requests would then match a shorter prefix or a wildcard.
  for (const route of failedRoutes.filter((each) => listAccessLabels(failed, each.name).length > 0)) {
    const hostsByFallback = Map.groupBy(route.hosts, (host) => findServingRoute(restoredRoutes, host, route.path));
    for (const [fallback, allHosts] of hostsByFallback) {
      if (fallback === undefined) continue;
      const hosts = allHosts.filter((host) => {
        const rival = otherIndex.find(host, route.path)?.route ?? fallback;
        return (
          !hasUrl(fallback, host, route.path) && findServingRoute([fallback, rival], host, route.path) === fallback
        );
      });
      const source = { labels: failed, route };
      if (hosts.length === 0 || isRestricted(labels, fallback.name, source)) continue;
      // A copy with a longer path would strip more than the previous version of the application expects.
      const name =
        fallback.stripPath && fallback.path !== "/" ? fallback.name : addCopy(labels, fallback, { ...route, hosts });
      restrict(labels, name, source);
    }
  }
  // The previous version has never served such a URL, and its tasks would not start if they had to open another port.
  const port = restoredRoutes[0]?.port;
  for (const { source, hosts } of listExposedRoutes({ ...labels }, failed, others)) {
    if (port === undefined) break;
    const name = findUnusedName(labels, source.route.name);
    const tls = failed[getRouteLabel(source.route.name, "tls")];
    if (tls !== undefined) labels[getRouteLabel(name, "tls")] = tls;
    labels[getRouteLabel(name, "host")] = hosts.join();
    labels[getRouteLabel(name, "path")] = source.route.path;
    labels[getRouteLabel(name, "port")] = String(port);
    labels[getRouteLabel(name, "maintenance")] = "true";
    restrict(labels, name, source);
  }
  const keptLabels = Object.keys(labels).filter((label) => labels[label] !== previous[label] && isAccessLabel(label));
  return { labels, keptLabels: keptLabels.sort() };
}

export function isAccessLabel(label: string): boolean {
  return accessKeys.some((key) => label.endsWith(`.${key}`));
}

/** Returns the protected routes of `failed` whose requests a wildcard or shorter prefix would get with fewer restrictions. */
export function listExposedRoutes(
  restored: Labels,
  failed: Labels,
  others: readonly Labels[],
): readonly { readonly source: LabeledRoute; readonly hosts: readonly string[] }[] {
  const [own, otherRoutes] = [listLabeledRoutes(failed), others.flatMap(listLabeledRoutes)];
  const urls = listWeakenedUrls(own, listLabeledRoutes(restored), otherRoutes).flatMap((url) => {
    const { host, path, source, fallback } = url;
    if (!own.includes(source)) return [];
    if (!hasUrl(fallback.route, host, path)) return [url];
    // A route of another service has inherited the restriction, so the route above it must stay.
    const inherits = otherRoutes.includes(fallback) && !hasUrl(source.route, host, path);
    return inherits ? source.route.hosts.map((each) => ({ ...url, host: each, path: source.route.path })) : [];
  });
  return own.flatMap((source) => {
    const urlsByPath = Map.groupBy(
      urls.filter((url) => url.source === source),
      ({ path }) => path,
    );
    return [...urlsByPath].map(([path, group]) => ({
      source: { labels: failed, route: { ...source.route, path } },
      hosts: [...new Set(group.map(({ host }) => host))],
    }));
  });
}

/** Returns the labels that the service's last automatic rollback has kept, unless a user has removed them since. */
export function listKeptLabels(service: Service): readonly string[] {
  return (getAutomaticRollback(service)?.keptLabels ?? []).filter((label) => service.spec.Labels[label] !== undefined);
}

export function describeKeptAccess(keptLabels: readonly string[]): string {
  return `the automatic rollback kept the access restrictions of the failed update: ${keptLabels.join(", ")}`;
}

function isRestricted(labels: Labels, name: string, source: LabeledRoute): boolean {
  return listMissingRestrictions(labels, name, source).length === 0;
}

function restrict(labels: Record<string, string>, name: string, source: LabeledRoute): void {
  for (const [key, value] of listMissingRestrictions(labels, name, source)) {
    labels[getRouteLabel(name, key)] = value;
    const headers = source.labels[getRouteLabel(source.route.name, "forward-auth-headers")];
    // The previous version may trust the headers that it listed, so the proxy must keep deleting them from requests.
    if (key === "forward-auth" && headers !== undefined)
      labels[getRouteLabel(name, "forward-auth-headers")] ??= headers;
  }
}

/** Adds a route that serves these URLs with the port and options of `original`. Returns the name of the new route. */
function addCopy(
  labels: Record<string, string>,
  original: HttpRoute,
  { name: preferredName, hosts, path }: Pick<HttpRoute, "name" | "hosts" | "path">,
): string {
  const name = findUnusedName(labels, preferredName);
  for (const key of routeKeys.filter((each) => each !== "redirect-from" && each !== "strip-path")) {
    const value = labels[getRouteLabel(original.name, key)];
    if (value !== undefined) labels[getRouteLabel(name, key)] = value;
  }
  labels[getRouteLabel(name, "host")] = hosts.join();
  labels[getRouteLabel(name, "path")] = path;
  return name;
}

function findUnusedName(labels: Labels, preferredName: string): string {
  let name = preferredName;
  for (let number = 1; labels[getRouteLabel(name, "host")] !== undefined; number += 1) name = `protected-${number}`;
  return name;
}
