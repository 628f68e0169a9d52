import type { Feature } from "../feature.ts";

/** Promotes held updates, and measures canary tasks. The planner itself holds the updates (`manager/plan/release/`). */
export const releases: Feature = {
  loadManager: () => import("./manager.ts"),
};
