import type { Feature } from "../feature.ts";
import { localMoveRoutes, serviceMoveRoutes } from "./api/routes.ts";
import { findKeptCopyProblems } from "./problems.ts";

/** Moves a replica and its volumes to another node. */
export const moves: Feature = {
  loadManager: () => import("./manager.ts"),
  createRoutes: serviceMoveRoutes,
  createLocalRoutes: localMoveRoutes,
  explain: (view, service) => {
    const Warnings = findKeptCopyProblems(view, service).map(({ title, cause }) => `${title}: ${cause}`);
    return Warnings.length === 0 ? {} : { Warnings };
  },
  problemTopic: "volumes",
  // `findServiceProblems` skips stopped services, but stopping the service is only the first step of the fix.
  findClusterProblems: (view) => [...view.services()].flatMap((service) => findKeptCopyProblems(view, service)),
};
