import type { Instant } from "../../../base/clock.ts";
import type { BackupRun } from "../../../model/backup/run.ts";
import { getTargetKind } from "../../../model/backup/target.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getBackupPolicy, selectBackupVolumes } from "../../../model/labels/features/backups.ts";
import { getStandbyPolicy } from "../../../model/labels/features/standby.ts";
import { hasOlderVersion } from "../../../model/node/version.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { isRunning } from "../../../model/task/task.ts";
import { getStandbyState } from "../../../model/volume/copy-state.ts";
import { type CompleteStandby, listCompleteStandbys } from "../../../model/volume/standby.ts";
import { listTasks, listVolumes, type Replica } from "../../operations/replica.ts";
import type { BackupObstacle } from "./backup-job.ts";
import { getStorageByNode } from "./known-repositories.ts";

/* A refresh of the standby copy pauses the task anyway, so a backup reads that copy instead of pausing the task again. */

/** After this time, the backup reads the task's own volumes. */
const maxRefreshWaitMs = 5 * 60_000;

/**
 * Returns the copy that the queued backup reads, or undefined if it reads the volumes on `from`. The backup must have
 * every write from before it, so it first waits for a refresh. That wait makes the refresh due.
 */
export function findBackupCopy(
  view: View,
  run: BackupRun,
  { replica, from, now }: { readonly replica: Replica; readonly from: NodeId; readonly now: Instant },
): CompleteStandby | BackupObstacle | undefined {
  const { service, slot } = replica;
  const modes = [getBackupPolicy(service.spec)?.mode, getStandbyPolicy(service.spec)?.mode];
  // An update waits for this backup, and may have changed the settings of the refresh.
  if (run.precedes !== undefined) return undefined;
  if (run.kind !== "backup" || modes.some((mode) => mode !== "pause")) return undefined;
  const standby = listCompleteStandbys(view, service.id, slot).find((each) => getStandbyState(each) === "standby");
  // The error may mean that the copy lacks data, which only a backup on the task's node can report.
  if (standby?.from !== from || standby.error !== undefined || !listTasks(view, replica).some(isRunning))
    return undefined;
  const volumes = selectBackupVolumes(service.spec, listVolumes(view, replica, from));
  if (!volumes.every(({ name }) => standby.volumes.includes(name)) || !canWriteTarget(view, run, standby))
    return undefined;
  const { blockedSince = Number.POSITIVE_INFINITY } = run;
  if (standby.capturedAt >= blockedSince && standby.restoredAt === undefined) return standby;
  if (now - blockedSince >= maxRefreshWaitMs) return undefined;
  return { obstacle: "waiting for a refresh of the standby copy", isBrief: true };
}

/** A backup in a directory of only the standby's node could not be restored on the task's node. */
function canWriteTarget(view: View, { target }: BackupRun, { from, to }: CompleteStandby): boolean {
  const node = view.node(to);
  if (node?.status.state !== "ready" || hasOlderVersion(node.description)) return false;
  if (getTargetKind(view.backupTarget(target)?.url ?? "") !== "directory") return true;
  const [own, other] = [from, to].map((id) => getStorageByNode(view, target)[id]?.directory.id);
  return own !== undefined && own === other;
}
