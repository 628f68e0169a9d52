import type { RouteStatistics } from "../../../../model/http/node-status.ts";
import { getRouteId } from "../../../../model/http/route.ts";
import { getServiceSettings } from "../../../../model/labels/settings.ts";
import { getHostname } from "../../../../model/node/description.ts";
import type { Node } from "../../../../model/node/node.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { listMonitoredServices } from "../../../api/metrics/services.ts";
import { type LabelledSample, type MetricGroup, renderGroup } from "../../../api/metrics/text-format.ts";
import { type CertificateState, listServiceCertificates } from "./certificates.ts";
import { ProxyReports } from "./proxies.ts";
import { queryIngressNodes } from "./query-nodes.ts";
import { fetchRouteStatistics } from "./traffic.ts";

type NodeLabel = "node" | "node_id";
type RouteLabel = NodeLabel | "service" | "route";

const certificateExpiry: MetricGroup<CertificateState, "service" | "certificate" | "source"> = {
  prefix: "skein_certificate",
  labelNames: ["service", "certificate", "source"],
  families: [
    [
      "expiry_timestamp_seconds",
      "Unix time at which the certificate expires, once it is issued",
      ({ validity }) => (validity?.notAfter ?? 0) / 1_000,
    ],
  ],
};
const certificateOrders: typeof certificateExpiry = {
  ...certificateExpiry,
  families: [
    ["order_failed", "Whether the most recent order or renewal failed", ({ failure }) => Number(failure !== undefined)],
  ],
};
const proxyHealth: MetricGroup<{ readonly isUp: boolean }, NodeLabel> = {
  prefix: "skein_proxy",
  labelNames: ["node", "node_id"],
  families: [
    [
      "up",
      "Whether the HTTP proxy of an ingress node is running. Absent while the node is down",
      ({ isUp }) => Number(isUp),
    ],
  ],
};
const routeTraffic: MetricGroup<RouteStatistics, RouteLabel> = {
  prefix: "skein_route",
  labelNames: ["node", "node_id", "service", "route"],
  families: [
    ["requests_total", "Total HTTP requests", ({ requests }) => requests],
    ["responses_4xx_total", "Total responses with a 4xx status", ({ responses4xx }) => responses4xx],
    ["responses_5xx_total", "Total responses with a 5xx status", ({ responses5xx }) => responses5xx],
    [
      "latency_seconds",
      "Average time until the task's response headers arrive, over the last 1,024 requests",
      (at) => at.latencyMs / 1e3,
    ],
  ],
};

export const metricGroups = [certificateExpiry, certificateOrders, proxyHealth, routeTraffic];

/** Renders the metrics of certificates and proxies. `includesTraffic` also queries every ingress node's counters. */
export async function renderMetrics(manager: ManagerBackend, includesTraffic: boolean): Promise<string> {
  const view = manager.view();
  const services = listMonitoredServices(view)
    .map(({ id, spec }) => ({ id, service: spec.Name, routes: getServiceSettings(spec).routes }))
    .filter(({ routes }) => routes.length > 0);
  if (services.length === 0) return "";
  const certificates = services.flatMap(({ service, routes }) =>
    listServiceCertificates(view, routes).map((state) => ({
      ...state,
      labels: { service, certificate: state.name, source: state.source },
    })),
  );
  const proxies = new ProxyReports(view).nodes.map((node) => ({
    labels: getNodeLabels(node),
    isUp: node.description?.proxy?.error === undefined,
  }));
  const issued = certificates.filter(({ validity }) => validity !== undefined);
  const state =
    renderGroup(certificateExpiry, issued) +
    renderGroup(certificateOrders, certificates) +
    renderGroup(proxyHealth, proxies);
  if (!includesTraffic) return state;
  const { replies } = await queryIngressNodes(manager, fetchRouteStatistics);
  const traffic = replies.flatMap(({ node, reply }) =>
    services.flatMap(({ id, service, routes }) =>
      routes.flatMap((route): readonly (RouteStatistics & LabelledSample<RouteLabel>)[] => {
        const statistics = reply.get(getRouteId(id, route));
        const labels = { ...getNodeLabels(node), service, route: route.name };
        return statistics === undefined ? [] : [{ ...statistics, labels }];
      }),
    ),
  );
  return state + renderGroup(routeTraffic, traffic);
}

function getNodeLabels(node: Node): Record<NodeLabel, string> {
  return { node: getHostname(node), node_id: node.id };
}
