import type { LoadJob } from "../../../model/backup/job.ts";
import { dumpsPrimary, primaryDumpSlot } from "../../../model/backup/primary-dump.ts";
import type { StoredBackup } from "../../../model/backup/stored-backup.ts";
import type { View } from "../../../model/cluster/view.ts";
import { backupLabel, getBackupPolicy } from "../../../model/labels/features/backups.ts";
import { isStopped } from "../../../model/labels/stopped.ts";
import { isReplica } from "../../../model/release/hold.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { precondition } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { passesPrimaryCheck } from "../../../model/task/checks.ts";
import { isRunning, type Task } from "../../../model/task/task.ts";
import { listSlots, selectSlots } from "../../operations/slots.ts";
import { isOutdated } from "../../plan/reconcile/outdated.ts";
import type { BackupObstacle } from "./backup-job.ts";

/*
 * A service with a dump command and a `primary` check is backed up and restored through its primary. Its replicas copy
 * the data among themselves, so a restore must never replace the volume of one of them.
 */

type PlacedTask = Task & { readonly nodeId: NodeId };

/** Returns the slots that have backups of their own. */
export function listBackupSlots(view: View, service: ConfiguredService): readonly number[] {
  return dumpsPrimary(service.spec) ? [primaryDumpSlot] : listSlots(view, service);
}

/** Like `selectSlots`, for the slots of `listBackupSlots`. */
export function selectBackupSlots(
  view: View,
  service: ConfiguredService,
  requested: number | undefined,
): readonly number[] {
  if (!dumpsPrimary(service.spec)) return selectSlots(view, service, requested);
  if ((requested ?? primaryDumpSlot) === primaryDumpSlot) return [primaryDumpSlot];
  throw precondition(`service ${service.spec.Name} is backed up through its primary: omit --slot`);
}

/** Two primaries are an obstacle, because either of them may have outdated data. */
export function findPrimaryTask(view: View, { id, spec }: ConfiguredService): PlacedTask | BackupObstacle {
  if (isStopped(spec) || spec.Mode.Replicated?.Replicas === 0)
    return { obstacle: "no task is the primary: start the service, or scale it up" };
  const [task, ...others] = [...view.tasksOfService(id)].filter(
    (each): each is PlacedTask =>
      each.nodeId !== undefined &&
      isReplica(each) &&
      isRunning(each) &&
      each.away === undefined &&
      passesPrimaryCheck(each),
  );
  if (task !== undefined && others.length === 0) return task;
  const subject = task === undefined ? "no task passes" : `${others.length + 1} tasks pass`;
  return { obstacle: `${subject} the primary check: run "skein service ps ${spec.Name}"`, isBrief: true };
}

/** Returns the job that loads a dump into the running primary. Throws PRECONDITION if that is not possible now. */
export function planLoadJob(
  view: View,
  service: ConfiguredService,
  { id, parts }: StoredBackup,
): { readonly job: LoadJob; readonly task: PlacedTask } {
  const { Name } = service.spec;
  const { restoreCommand: command, verifyCommand: checkCommand } = getBackupPolicy(service.spec) ?? {};
  const snapshot = parts.find(({ volume }) => volume === undefined)?.snapshot;
  if (snapshot === undefined)
    throw precondition(
      `backup ${id} contains volumes, but service ${Name} is restored through its primary: select a dump with --backup`,
    );
  if (command === undefined)
    throw precondition(
      `backup ${id} is a dump: set the label ${backupLabel.restoreCommand} to a command that loads it`,
    );
  const task = requirePrimaryTask(view, service);
  // The commands were authorized only for the current version, and an older task may have more privileges.
  if (isOutdated(task, service, view))
    throw precondition(`the primary of service ${Name} runs an older version: finish the update, or roll it back`);
  const job = { kind: "load", taskId: task.id, snapshot, command } as const;
  return { job: { ...job, ...(checkCommand !== undefined && { checkCommand }) }, task };
}

export function requirePrimaryTask(view: View, service: ConfiguredService): PlacedTask {
  const task = findPrimaryTask(view, service);
  if ("obstacle" in task)
    throw precondition(
      `a dump of service ${service.spec.Name} is loaded into its running primary, but ${task.obstacle}`,
    );
  return task;
}

/** Throws PRECONDITION for a service that `dumpsPrimary`. */
export function rejectMemberRecovery({ spec }: ConfiguredService): void {
  if (!dumpsPrimary(spec)) return;
  throw precondition(
    `the replicas of service ${spec.Name} copy their data from the primary: to replace a lost replica, abandon its volume with "skein volume forget"; if all replicas are lost, start the service empty, and run "skein backup restore ${spec.Name}"`,
  );
}
