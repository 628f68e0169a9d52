import type { Feature } from "../feature.ts";
import { alertRoutes } from "./api/alert-routes.ts";
import { usageRoutes } from "./api/usage-routes.ts";
import { findWebhookProblems } from "./webhook-problems.ts";

/** Resource usage and alerts. */
export const monitoring: Feature = {
  loadManager: () => import("./manager.ts"),
  findClusterProblems: findWebhookProblems,
  problemTables: ["alert"],
  problemTopic: "alerts",
  createRoutes: () => [...usageRoutes(), ...alertRoutes()],
  loadMetrics: () => import("./api/metrics.ts"),
};
