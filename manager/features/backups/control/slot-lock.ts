import { formatWaitTime } from "../../../../base/duration.ts";
import { type BackupRun, isRestoreOrRecovery } from "../../../../model/backup/run.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { backupLabel, defaultMaxDowntimeMs, getBackupPolicy } from "../../../../model/labels/features/backups.ts";
import { findBlocker } from "../../../../model/operation/overlap.ts";
import { findSlotLock } from "../../../../model/service/slot-lock.ts";
import type { Replica } from "../../../operations/replica.ts";
import type { BackupObstacle } from "../backup-job.ts";

/** Returns the text that completes the message "the task is stopped for …". */
export function getLockReason({ kind, id }: BackupRun): string {
  return `${kind === "recover" ? "recovery" : kind} ${id}`;
}

export function isStoppedByRun({ service, slot }: Replica, run: BackupRun): boolean {
  return findSlotLock(service, slot)?.owner === run.id;
}

/** Returns an obstacle if the run must wait for another operation on the service. */
export function findOperationObstacle(
  view: View,
  { service, slot }: Replica,
  { kind, id }: BackupRun,
): BackupObstacle | undefined {
  const blocker = kind === "verify" || kind === "prune" ? undefined : findBlocker(view, service, { kind, slot, id });
  return blocker && { obstacle: `${blocker.name} has not finished yet`, isBrief: true };
}

/**
 * Returns how long the backup run may keep the task stopped. For a restore, the result is never less than the default
 * limit. A lower limit is meant for the brief pause during a backup, and may be too short for the task even to stop.
 */
export function getDowntimeLimit({ service }: Replica, run: BackupRun): number {
  const limitMs = getBackupPolicy(service.spec)?.maxDowntimeMs ?? defaultMaxDowntimeMs;
  return isRestoreOrRecovery(run) ? Math.max(limitMs, defaultMaxDowntimeMs) : limitMs;
}

export function getDowntimeError(replica: Replica, run: BackupRun): string {
  const limit = formatWaitTime(getDowntimeLimit(replica, run));
  return `the task was restarted, because its downtime reached the limit of ${limit} (${backupLabel.maxDowntime})`;
}
