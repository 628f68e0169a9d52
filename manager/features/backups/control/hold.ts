import type { Instant } from "../../../../base/clock.ts";
import { formatWaitTime } from "../../../../base/duration.ts";
import type { NodeId } from "../../../../base/id.ts";
import { type BackupRun, isRestoreOrRecovery } from "../../../../model/backup/run.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { backupLabel, defaultMaxDowntimeMs, getBackupPolicy } from "../../../../model/labels/features/backups.ts";
import { findBlocker } from "../../../../model/operation/overlap.ts";
import { findSlotHold } from "../../../../model/service/hold.ts";
import { recoverReplica } from "../../../operations/recovery.ts";
import type { Replica } from "../../../operations/replica.ts";
import { holdSlot } from "../../../operations/slot-hold.ts";
import type { Draft } from "../../../store/draft.ts";
import { outdateStandbys } from "../../../volume/standby-transitions.ts";
import type { BackupObstacle } from "../backup-job.ts";

/**
 * Stops the replica's task until the time `until`. At that time the planner restarts the task, even if the backup run
 * has not finished.
 */
export function holdReplica(
  draft: Draft,
  { service, slot }: Replica,
  { run, until }: { readonly run: BackupRun; readonly until?: Instant },
): void {
  const reason = `${run.kind === "recover" ? "recovery" : run.kind} ${run.id}`;
  holdSlot(draft, service.id, { owner: run.id, slot, reason, ...(until !== undefined && { until }) });
}

export function isStoppedByRun({ service, slot }: Replica, run: BackupRun): boolean {
  return findSlotHold(service, slot)?.owner === run.id;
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
 * Makes the replica use the volumes on the node where the backup was restored. The other copies are abandoned, and no
 * task mounts them again.
 */
export function switchReplica(
  draft: Draft,
  { service, slot }: Replica,
  { run, names, now }: { run: BackupRun & { nodeId: NodeId }; names: readonly string[]; now: Instant },
): void {
  recoverReplica(draft, { service, slot }, { names, to: run.nodeId, abandoned: run.abandoned ?? [], now });
  outdateStandbys(draft, service.id, slot, now);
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
