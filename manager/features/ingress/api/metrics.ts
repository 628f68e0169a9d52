import type { RouteStatistics } from "../../../../model/http/node-status.ts";
import { getRouteId } from "../../../../model/http/route.ts";
import { getServiceSettings } from "../../../../model/labels/settings.ts";
import { getHostname } from "../../../../model/node/description.ts";
import type { Node } from "../../../../model/node/node.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { listMonitoredServices } from "../../../api/metrics/services.ts";
import {
  formatLabel,
  type LabelledSample,
  type MetricFamily,
  renderFamilies,
} from "../../../api/metrics/text-format.ts";
import { type CertificateState, listServiceCertificates } from "./certificates.ts";
import { ProxyReports } from "./proxies.ts";
import { queryIngressNodes } from "./query-nodes.ts";
import { fetchRouteStatistics } from "./traffic.ts";

const trafficFamilies: readonly MetricFamily<RouteStatistics>[] = [
  ["requests_total", "Total HTTP requests", ({ requests }) => requests],
  ["responses_4xx_total", "Total responses with a 4xx status", ({ responses4xx }) => responses4xx],
  ["responses_5xx_total", "Total responses with a 5xx status", ({ responses5xx }) => responses5xx],
  [
    "latency_seconds",
    "Average time until the response headers arrive, over the last 1,024 requests",
    (at) => at.latencyMs / 1e3,
  ],
];
const expiryFamily: MetricFamily<CertificateState> = [
  "expiry_timestamp_seconds",
  "Unix time at which the certificate expires",
  ({ validity }) => (validity?.notAfter ?? 0) / 1_000,
];
const failureFamily: MetricFamily<CertificateState> = [
  "order_failed",
  "Whether the most recent attempt to obtain the certificate failed",
  ({ failure }) => Number(failure !== undefined),
];
const proxyFamily: MetricFamily<{ readonly isUp: boolean }> = [
  "up",
  "Whether the HTTP proxy is running on this ingress node",
  ({ isUp }) => Number(isUp),
];

/** Renders the metrics of certificates and proxies. `includesTraffic` also queries every ingress node's counters. */
export async function renderMetrics(manager: ManagerBackend, includesTraffic: boolean): Promise<string> {
  const view = manager.view();
  const services = listMonitoredServices(view)
    .map(({ id, spec }) => ({ id, label: formatLabel("service", spec.Name), routes: getServiceSettings(spec).routes }))
    .filter(({ routes }) => routes.length > 0);
  if (services.length === 0) return "";
  const certificates = services.flatMap(({ label, routes }) =>
    listServiceCertificates(view, routes).map((state) => ({
      ...state,
      labels: `${label},${formatLabel("certificate", state.name)},${formatLabel("source", state.source)}`,
    })),
  );
  const proxies = new ProxyReports(view).nodes.map((node) => ({
    labels: formatNodeLabels(node),
    isUp: node.description?.proxy?.error === undefined,
  }));
  const issued = certificates.filter(({ validity }) => validity !== undefined);
  const state =
    renderFamilies("skein_certificate", [expiryFamily], issued) +
    renderFamilies("skein_certificate", [failureFamily], certificates) +
    renderFamilies("skein_proxy", [proxyFamily], proxies);
  if (!includesTraffic) return state;
  const { replies } = await queryIngressNodes(manager, fetchRouteStatistics);
  const traffic = replies.flatMap(({ node, reply }) =>
    services.flatMap(({ id, label, routes }) =>
      routes.flatMap((route): readonly (RouteStatistics & LabelledSample)[] => {
        const statistics = reply.get(getRouteId(id, route));
        const labels = `${formatNodeLabels(node)},${label},${formatLabel("route", route.name)}`;
        return statistics === undefined ? [] : [{ ...statistics, labels }];
      }),
    ),
  );
  return state + renderFamilies("skein_route", trafficFamilies, traffic);
}

function formatNodeLabels(node: Node): string {
  return `${formatLabel("node", getHostname(node))},${formatLabel("node_id", node.id)}`;
}
