import { accessLogTailMax, type RouteSummary, routeStatuses } from "../../../../model/api/route-responses.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { getRouteId } from "../../../../model/http/route.ts";
import { getStackName } from "../../../../model/image/lookup.ts";
import { getServiceSettings } from "../../../../model/labels/settings.ts";
import type { Service } from "../../../../model/service/service.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type { ManagerBackend, ReadBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json, readRoute } from "../../../api/call.ts";
import { matchesAny, parseEnumFilter, readFilters } from "../../../api/filters.ts";
import { jsonList } from "../../../api/http/json-list.ts";
import { parseTimestamp } from "../../../api/http/query.ts";
import { findService, listVisibleServices } from "../../../api/rows.ts";
import { fetchAccessLog } from "./access-log.ts";
import { listPendingProxies } from "./pending.ts";
import { summarizeRoutes } from "./summary.ts";
import { TrafficSampler } from "./traffic.ts";

const defaultTail = 100;

/** API routes for the state, traffic and access logs of the services' HTTP routes. */
export function httpRoutingRoutes(): readonly ClusterRoute[] {
  const sampler = new TrafficSampler();
  const getTraffic = async (manager: ManagerBackend): Promise<ApiResponse> => {
    const ids = listVisibleServices(manager.view()).flatMap(({ id, spec }) =>
      getServiceSettings(spec).routes.map((route) => getRouteId(id, route)),
    );
    return json(200, await sampler.read(manager, ids));
  };
  return [
    readRoute("/skein/v1/routes", "view", listRoutes),
    readRoute("/skein/v1/routes/inspect", "view", inspect),
    { method: "GET", path: "/skein/v1/routes/pending", role: "view", handle: getPendingProxies },
    { method: "GET", path: "/skein/v1/routes/traffic", role: "view", handle: getTraffic },
    { method: "GET", path: "/skein/v1/services/:id/access-log", role: "view", handle: getAccessLog },
  ];
}

async function listRoutes(rows: ReadBackend, { query }: Call): Promise<ApiResponse> {
  const filters = readFilters(query, ["host", "service", "stack", "status", "tls"]);
  const statuses = parseEnumFilter(filters, "status", routeStatuses);
  const tlsKinds = parseEnumFilter(filters, "tls", ["auto", "internal", "off", "secret"]);
  const view = rows.view();
  const routes = summarizeRoutes(view, selectServices(view, filters), rows.now()).filter(
    (route) =>
      matchesAny(filters, "host", (host) => listHosts(route).includes(host.toLowerCase())) &&
      (statuses.length === 0 || statuses.includes(route.Status)) &&
      (tlsKinds.length === 0 || tlsKinds.includes(route.TLS)),
  );
  return jsonList(routes, (route) => route);
}

function selectServices(view: View, filters: ReturnType<typeof readFilters>): readonly Service[] {
  return listVisibleServices(view).filter(
    ({ id, spec }) =>
      matchesAny(filters, "service", (key) => key === id || key === spec.Name) &&
      matchesAny(filters, "stack", (stack) => stack === getStackName(spec.Labels)),
  );
}

async function getPendingProxies(manager: ManagerBackend, { query }: Call): Promise<ApiResponse> {
  const services = selectServices(manager.view(), readFilters(query, ["service", "stack"]));
  return json(200, await listPendingProxies(manager, services));
}

function listHosts({ URLs, RedirectFrom }: RouteSummary): readonly string[] {
  return [...URLs.map((url) => url.split("/")[2] ?? ""), ...RedirectFrom];
}

async function inspect(rows: ReadBackend, { query }: Call): Promise<ApiResponse> {
  // Managers rarely need the proxy's rules, so they load that code on demand.
  const { inspectUrl } = await import("./inspect.ts");
  return json(200, inspectUrl(rows.view(), query.get("url") ?? "", rows.now()));
}

async function getAccessLog(manager: ManagerBackend, { params, query }: Call): Promise<ApiResponse> {
  const { id, spec } = findService(manager.view(), params["id"] ?? "");
  const request = { serviceId: id, since: Math.ceil(parseTimestamp(query, "since") ?? 0), limit: parseTail(query) };
  if (getServiceSettings(spec).routes.length === 0) {
    const reason = `service ${spec.Name} has no HTTP routes: set the labels skein.http.host and skein.http.port`;
    throw new SkeinError("BAD_REQUEST", { reason });
  }
  return json(200, await fetchAccessLog(manager, request));
}

function parseTail(query: URLSearchParams): number {
  const value = query.get("tail") ?? String(defaultTail);
  if (value === "all") return accessLogTailMax;
  if (/^\d+$/.test(value) && Number(value) <= accessLogTailMax) return Number(value);
  const reason = `invalid tail ${JSON.stringify(value)}: use a number from 0 to ${accessLogTailMax}, or all`;
  throw new SkeinError("BAD_REQUEST", { reason });
}
