import type { ClusterRoute } from "../../api/call.ts";
import type { Feature } from "../feature.ts";
import { findFailureNotices } from "./notices.ts";
import { findStackProblems } from "./problems.ts";

/** Applies stack deploys in order, and keeps their history. */
export const stacks: Feature = {
  loadManager: () => import("./manager.ts"),
  findNotices: findFailureNotices,
  findClusterProblems: findStackProblems,
  createRoutes: () => [
    createRoute("status", "getStatus"),
    createRoute("revisions", "listRevisions"),
    createRoute("revisions/:number", "inspectRevision"),
    createRoute("revisions/:number/specs", "listSpecs"),
    {
      method: "GET",
      path: "/skein/v1/stacks/:id/compose",
      role: "deploy",
      handle: (manager, call) =>
        import("./api/compose-routes.ts").then(({ composeHandlers }) => composeHandlers.getStatus(manager, call)),
    },
    {
      method: "POST",
      path: "/skein/v1/stacks/:id/cleanup",
      role: "deploy",
      isRepeatable: true,
      handle: (manager, call) =>
        import("./api/compose-routes.ts").then(({ composeHandlers }) => composeHandlers.cleanUp(manager, call)),
    },
    {
      method: "GET",
      path: "/skein/v1/services/:id/rollback",
      role: "deploy",
      handle: (manager, call) =>
        import("./api/service-rollback-route.ts").then((route) => route.previewServiceRollback(manager, call)),
    },
  ],
};

/** Loads the handler on first use, because a worker never runs it. */
function createRoute(
  path: string,
  handler: "getStatus" | "listRevisions" | "inspectRevision" | "listSpecs",
): ClusterRoute {
  return {
    method: "GET",
    path: `/skein/v1/stacks/:id/${path}`,
    role: "view",
    handle: (manager, call) =>
      import("./api/history-routes.ts").then(({ historyHandlers }) => historyHandlers[handler](manager, call)),
  };
}
