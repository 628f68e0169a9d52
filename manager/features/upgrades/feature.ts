import type { Feature } from "../feature.ts";

/** Holds back the updates that an older node would apply only in part, and plans the rollback of an upgrade. */
export const upgrades: Feature = {
  loadManager: () => import("./manager.ts"),
  createLocalRoutes: () => [
    {
      method: "GET",
      path: "/skein/v1/upgrade/rollback",
      role: "admin",
      handle: (context) => import("./api/rollback.ts").then(({ getRollbackPlan }) => getRollbackPlan(context)),
    },
  ],
};
