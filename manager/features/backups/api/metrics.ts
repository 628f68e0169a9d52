import { type BackupSchedule, getOldestReplicaTime, getScheduleId } from "../../../../model/backup/run.ts";
import type { ReadBackend } from "../../../api/backend.ts";
import { listMonitoredServices } from "../../../api/metrics/services.ts";
import { type MetricGroup, renderGroup } from "../../../api/metrics/text-format.ts";
import { findClusterBackupProblems, findServiceBackupProblems } from "../problems.ts";

const hasFailed = ({ slots }: BackupSchedule, kind: "backup" | "verify"): number =>
  Number(Object.values(slots).some(({ failures }) => failures?.[kind] !== undefined));

const backups: MetricGroup<BackupSchedule & { readonly isOverdue: boolean }, "service" | "target"> = {
  prefix: "skein_backup",
  labelNames: ["service", "target"],
  families: [
    [
      "last_success_timestamp_seconds",
      "Unix time at which the last good backup started, or 0 if there is none",
      (schedule) => (getOldestReplicaTime(schedule, "lastGoodAt") ?? 0) / 1_000,
    ],
    [
      "overdue",
      "Whether the last good backup is too old for its schedule or its max-age",
      ({ isOverdue }) => Number(isOverdue),
    ],
    ["failed", "Whether the most recent backup failed", (schedule) => hasFailed(schedule, "backup")],
    [
      "last_verified_timestamp_seconds",
      "Unix time of the last successful verification, or 0 if there is none",
      (schedule) => (getOldestReplicaTime(schedule, "lastVerifiedAt") ?? 0) / 1_000,
    ],
    ["verify_failed", "Whether the most recent verification failed", (schedule) => hasFailed(schedule, "verify")],
  ],
};

export const metricGroups = [backups];

/** Renders the backup metrics. The `service` label is empty for backups of the cluster state. */
export function renderMetrics(manager: ReadBackend): string {
  const [view, now] = [manager.view(), manager.now()];
  const targets = [...view.backupTargets()];
  if (targets.length === 0) return "";
  const subjects = [
    ...listMonitoredServices(view).map((service) => ({
      id: service.id,
      name: service.spec.Name,
      findProblems: () => findServiceBackupProblems(view, service, now),
    })),
    // Without a schedule, the age of the last backup would trigger the usual Prometheus alert forever.
    ...targets
      .filter(({ clusterState }) => clusterState !== undefined)
      .map((target) => ({
        id: getScheduleId(undefined, target.id),
        name: "",
        findProblems: () => findClusterBackupProblems(view, target, now),
      })),
  ];
  const samples = subjects.flatMap(({ id, name, findProblems }) => {
    const schedule = view.backupSchedule(id);
    if (schedule === undefined) return [];
    const isOverdue = findProblems().some((problem) => problem.id.startsWith("backup-age/"));
    return [{ ...schedule, isOverdue, labels: { service: name, target: schedule.target } }];
  });
  return renderGroup(backups, samples);
}
