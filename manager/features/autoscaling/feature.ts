import { formatRfc3339 } from "../../api/convert/meta.ts";
import type { Feature } from "../feature.ts";

/** Adjusts a service's replica count to its CPU usage. */
export const autoscaling: Feature = {
  loadManager: () => import("./manager.ts"),
  inspect: ({ scale }) =>
    scale?.chosen && { AutoscaleStatus: { ChangedAt: formatRfc3339(scale.chosen.at), Message: scale.chosen.reason } },
};
