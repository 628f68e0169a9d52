import type { Feature } from "../feature.ts";
import { httpRoutingRoutes } from "./api/http-route.ts";
import { findProxyProblems, findRouteCertificateProblems } from "./api/problems.ts";
import { ingressRoutes } from "./api/settings-routes.ts";
import { summarizeRoutes } from "./api/summary.ts";
import { findDnsProblems } from "./public-dns/problems.ts";

/** HTTP routes and their certificates. */
export const ingress: Feature = {
  loadManager: () => import("./manager.ts"),
  createRoutes: () => [...ingressRoutes(), ...httpRoutingRoutes()],
  explain: (view, service, now) => {
    const Routes = summarizeRoutes(view, [service], now);
    return Routes.length > 0 ? { Routes } : {};
  },
  findServiceProblems: findRouteCertificateProblems,
  problemTopic: "routes",
  problemTables: ["certificate"],
  findClusterProblems: (view) => [...findProxyProblems(view), ...findDnsProblems(view)],
  loadMetrics: () => import("./api/metrics.ts"),
};
