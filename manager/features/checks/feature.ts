import type { Feature } from "../feature.ts";
import { explainChecks, findCheckProblems } from "./problems.ts";
import { getMemberWarnings } from "./spec-warnings.ts";

/** Sends the `ready` and `primary` checks to the nodes, and reports their failures. The planner uses the results. */
export const checks: Feature = {
  loadManager: () => import("./manager.ts"),
  getSpecWarnings: getMemberWarnings,
  findServiceProblems: findCheckProblems,
  explain: explainChecks,
  loadMetrics: () => import("./api/metrics.ts"),
};
