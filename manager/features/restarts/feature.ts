import type { Feature } from "../feature.ts";

/** Decides in advance which tasks a node may restart while it cannot reach a leader. */
export const restarts: Feature = { loadManager: () => import("./manager.ts") };
