import type { Feature } from "../feature.ts";
import { localRebuildRoutes, rebuildRoutes } from "./api/rebuild-routes.ts";
import { backupStatusRoutes } from "./api/status-routes.ts";
import { backupTargetRoutes } from "./api/target-routes.ts";
import { findUnprotectedData } from "./covered-services.ts";
import { findClusterBackupProblems, findServiceBackupProblems } from "./problems.ts";
import { describeFailedBackup } from "./rollout-warning.ts";

/** Backups of volumes, and scheduled backups of the cluster state. */
export const backups: Feature = {
  loadManager: () => import("./manager.ts"),
  createRoutes: () => [...backupTargetRoutes(), ...backupStatusRoutes(), ...rebuildRoutes()],
  createLocalRoutes: localRebuildRoutes,
  findServiceProblems: findServiceBackupProblems,
  findRolloutWarning: describeFailedBackup,
  problemTopic: "backups",
  problemTables: ["backupSchedule", "backupTarget"],
  findClusterProblems: (view, now) => [
    ...findUnprotectedData(view, now),
    ...[...view.backupTargets()].flatMap((target) => findClusterBackupProblems(view, target, now)),
  ],
  loadMetrics: () => import("./api/metrics.ts"),
};
