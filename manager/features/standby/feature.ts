import type { Feature } from "../feature.ts";
import { describeStandbys } from "./api/convert.ts";
import { standbyRoutes } from "./api/routes.ts";
import { findLostWriteProblems } from "./lost-writes.ts";
import { findStandbyProblems, listFailoverSlots } from "./status.ts";

/** Keeps a recent copy of each replica's volumes on another node, and switches to that copy on request. */
export const standby: Feature = {
  loadManager: () => import("./manager.ts"),
  createRoutes: standbyRoutes,
  explain: (view, service, now) => {
    const Standbys = describeStandbys(view, service, now);
    return Standbys.length === 0 ? {} : { Standbys };
  },
  findServiceProblems: (view, service, now) => [
    ...findStandbyProblems(view, service, now),
    ...findLostWriteProblems(view, service, now),
  ],
  problemTopic: "volumes",
  listReportedSlots: listFailoverSlots,
  loadMetrics: () => import("./api/metrics.ts"),
};
