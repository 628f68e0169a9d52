import type { Instant } from "../../../../base/clock.ts";
import { buildProxyState } from "../../../../ingress/assigned-state.ts";
import { type ProxyRequest, type Resolution, resolveRequest } from "../../../../ingress/resolve-request.ts";
import type { RouteCertificate, RouteInspection, RouteTask } from "../../../../model/api/route-responses.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { getCertificateId } from "../../../../model/http/certificate.ts";
import { getCoveringWildcard } from "../../../../model/http/claims.ts";
import { getInheritedAccess } from "../../../../model/http/inherited-access.ts";
import { type AssignedRoute, getProxyFileId, type RoutesItem } from "../../../../model/http/proxy-items.ts";
import { getAllHosts, getRouteId, type HttpRoute } from "../../../../model/http/route.ts";
import { isStopped } from "../../../../model/labels/stopped.ts";
import { getHostname } from "../../../../model/node/description.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { getItemKey } from "../../../../model/task/assignment.ts";
import { getListedTaskName, listVisibleServices } from "../../../api/rows.ts";
import { getRoutes } from "../../../store/routes.ts";
import { buildRouteItems } from "../assign/route-items.ts";
import { listRouteCertificates } from "./certificates.ts";
import { describeResolution } from "./inspect-message.ts";
import { ProxyReports } from "./proxies.ts";
import { convertCertificate, summarizeRoutes } from "./summary.ts";

/**
 * Builds the proxies' assignments for the URL's host, and resolves the URL with them. A host and its wildcard belong to
 * one stack, so a restricted view contains either all of their routes or none.
 */
export function inspectUrl(view: View, url: string, now: Instant): RouteInspection {
  const request = parseRequest(url);
  const names = [request.host, getCoveringWildcard(request.host)];
  const hasHost = (route: HttpRoute): boolean => getAllHosts(route).some((host) => names.includes(host));
  const services = listVisibleServices(view).filter((service) => getRoutes(service).some(hasHost));
  const access = getInheritedAccess(services);
  // The content of a secret or config does not affect routing, so it is not read.
  const built = services.map((service) =>
    buildRouteItems(view, service, access, ({ name }) => ({ Name: name, Labels: {} })),
  );
  const assignments = built.flatMap(({ item, files }) => [item, ...files.values()]);
  const { state } = buildProxyState(new Map(assignments.map((item) => [getItemKey(item), item])), new Set());
  const resolution = resolveRequest(state, request);
  const { action } = resolution;

  const items = built.map(({ item }) => item);
  const match = findMatch(items, resolution);
  const routeId = match?.id.split("/", 2).join("/");
  const route = match && summarizeRoutes(view, services, now, request.host).find(({ ID }) => ID === routeId);
  const certificate = findCertificate(view, items, resolution);
  const isRejected = match !== undefined && !new ProxyReports(view).isServed(match.serviceId, match.route);
  const isExpired = certificate?.NotAfter !== undefined && Date.parse(certificate.NotAfter) <= now;
  const isServiceStopped = services.some(({ id, spec }) => id === match?.serviceId && isStopped(spec));
  const routesOfHost = services.flatMap(getRoutes).filter(hasHost);
  return {
    URL: `${request.scheme}://${request.host}${request.path}${request.query}`,
    ...describeResolution({ request, action, route, routesOfHost, isRejected, isExpired, isServiceStopped }),
    ...(action.kind === "redirect" && { Location: action.location }),
    ...(action.kind === "forward" && { ForwardedPath: action.target }),
    ...(route !== undefined && { Route: route }),
    ...(certificate !== undefined && { Certificate: certificate }),
    Tasks: match === undefined || resolution.route?.redirectTo !== undefined ? [] : listTasks(view, match.route),
  };
}

/** Parses the URL as a browser does. The scheme defaults to HTTPS. */
function parseRequest(text: string): ProxyRequest {
  const fail = (problem: string): never => {
    throw new SkeinError("BAD_REQUEST", { reason: `invalid url: ${problem}` });
  };
  const url = URL.parse(/^[a-z][a-z0-9+.-]*:\/\//i.test(text) ? text : `https://${text}`);
  if (url === null || text.startsWith("/") || url.hostname.includes("*"))
    return fail("use a URL with a host name and without a wildcard, such as https://shop.example.com/cart");
  const scheme = schemes.get(url.protocol) ?? fail("use the scheme http or https");
  if (url.port !== "") fail("routes use only port 80 for HTTP and port 443 for HTTPS, so remove the port");
  return { scheme, host: url.hostname.replace(/\.+$/, ""), path: url.pathname, query: url.search };
}

const schemes: ReadonlyMap<string, ProxyRequest["scheme"]> = new Map([
  ["http:", "http"],
  ["https:", "https"],
]);

interface Match {
  readonly id: string;
  readonly serviceId: string;
  readonly route: AssignedRoute;
}

/** Returns the service's route from which the proxy's route was made. */
function findMatch(items: readonly RoutesItem[], { route: matched }: Resolution): Match | undefined {
  const matchedId = matched?.redirectTo === undefined ? matched?.id : matched.id.replace(/\/redirect$/, "");
  return items
    .flatMap(({ serviceId, routes }) => routes.map((route) => ({ id: getRouteId(serviceId, route), serviceId, route })))
    .find(({ id }) => id === matchedId);
}

/** The certificate may belong to another route than the URL, because the proxy selects it by host alone. */
function findCertificate(
  view: View,
  items: readonly RoutesItem[],
  { certificate }: Resolution,
): RouteCertificate | undefined {
  const { routes = [], certificates = [] } = items.find(({ serviceId }) => serviceId === certificate?.owner) ?? {};
  const fileId = certificates.find(({ host }) => host === certificate?.host)?.fileId;
  const state = routes
    .flatMap((route) => listRouteCertificates(view, routes, route))
    .find(
      ({ source, name }) =>
        fileId ===
        (source === "secret"
          ? getProxyFileId("secret", name)
          : getProxyFileId("certificate", getCertificateId(source, name))),
    );
  return state && convertCertificate(state);
}

function listTasks(view: View, { backends }: AssignedRoute): readonly RouteTask[] {
  return backends.flatMap(({ taskId, address, port }) => {
    const task = view.task(taskId);
    const node = task?.nodeId === undefined ? undefined : view.node(task.nodeId);
    if (task === undefined) return [];
    return {
      ID: taskId,
      Name: getListedTaskName(task),
      Node: node === undefined ? "" : getHostname(node),
      Address: `${address}:${port}`,
    };
  });
}
