import { type Instant, never } from "../../../base/clock.ts";
import type { BackupRun, SlotStatus } from "../../../model/backup/run.ts";
import type { View } from "../../../model/cluster/view.ts";
import { backupLabel, getBackupPolicy } from "../../../model/labels/features/backups.ts";
import { type Cron, getNextRun } from "../../../model/labels/schedule.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { hasWrittenFiles } from "./covered-services.ts";

/* Data that has never been backed up does not wait for its schedule. */

/** Leaves time for a database to initialize, and for the user to finish the setup, or to restore earlier data. */
export const firstBackupDelayMs = 5 * 60_000;

interface Subject {
  readonly target: string;
  readonly service?: Service;
  readonly slot: number;
}

/** Returns when the first backup is due. It is attempted once, and the schedule applies afterwards. */
export function getFirstBackupTime(view: View, { target, service, slot }: Subject, status: SlotStatus): Instant {
  if (status.lastGoodAt !== undefined || status.failures?.backup !== undefined) return never;
  if (service !== undefined && (stopsAtChosenTime(service) || !hasWrittenFiles(view, service))) return never;
  const isAttempt = (run: BackupRun): boolean =>
    run.kind === "backup" && run.target === target && run.slot === slot && run.service?.id === service?.id;
  const hasAttempt = [...view.backupRuns()].some((run) => isAttempt(run) && (run.endedAt ?? never) >= status.since);
  return hasAttempt ? never : status.since + firstBackupDelayMs;
}

function stopsAtChosenTime(service: Service): boolean {
  const { spec } = getServingService(service);
  return backupLabel.schedule in spec.Labels && getBackupPolicy(spec)?.mode === "stop";
}

/** Whether the schedule has never been due for the replica, so that a scheduled run is its first backup. */
export function isAheadOfSchedule(status: SlotStatus | undefined, schedule: Cron | undefined, now: Instant): boolean {
  return status !== undefined && schedule !== undefined && now < (getNextRun(schedule, status.since) ?? never);
}
