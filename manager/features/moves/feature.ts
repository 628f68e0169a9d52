import type { Feature } from "../feature.ts";
import { serviceMoveRoutes } from "./api/routes.ts";
import { findKeptCopyProblems } from "./problems.ts";

/** Moves a replica and its volumes to another node. */
export const moves: Feature = {
  loadManager: () => import("./manager.ts"),
  createRoutes: serviceMoveRoutes,
  findServiceProblems: findKeptCopyProblems,
};
