import type { Feature } from "../feature.ts";
import { attachRoute } from "./api/routes.ts";

/** One-off tasks (`skein service run`). The planner starts and stops them (`manager/plan/release/run-task.ts`). */
export const run: Feature = {
  loadManager: () => import("./manager.ts"),
  createLocalRoutes: () => [attachRoute],
};
