import type { Feature } from "../feature.ts";
import { clusterImageRoutes, localImageRoutes } from "./api/routes.ts";
import { findImageProblems } from "./problems.ts";

/** The cluster's image store and registry cache. */
export const images: Feature = {
  loadManager: () => import("./manager.ts"),
  createRoutes: clusterImageRoutes,
  createLocalRoutes: localImageRoutes,
  findClusterProblems: findImageProblems,
};
