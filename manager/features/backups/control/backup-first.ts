import type { Instant } from "../../../../base/clock.ts";
import { omit } from "../../../../base/collections.ts";
import { formatWaitTime } from "../../../../base/duration.ts";
import type { ServiceId } from "../../../../base/id.ts";
import { findBackupTarget } from "../../../../model/backup/coverage.ts";
import { dumpsPrimary, primaryDumpSlot } from "../../../../model/backup/primary-dump.ts";
import { type BackupRun, getRunSubject } from "../../../../model/backup/run.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { isBackupOff } from "../../../../model/labels/features/backups.ts";
import { getRequestedService, isReplica } from "../../../../model/release/hold.ts";
import { isDatabaseService } from "../../../../model/service/database-service.ts";
import { isSameImage } from "../../../../model/service/same-image.ts";
import type { ConfiguredService } from "../../../../model/service/service.ts";
import { findPreview } from "../../../../model/stack/preview.ts";
import { isLive, isRunning, type Task } from "../../../../model/task/task.ts";
import { requireRow } from "../../../control/check.ts";
import type { Replica } from "../../../operations/replica.ts";
import { isOutdated } from "../../../plan/reconcile/outdated.ts";
import type { Draft } from "../../../store/draft.ts";
import { findScheduledTarget } from "../covered-services.ts";
import { listBackupSlots } from "../primary.ts";
import { findTaskVersion } from "../task-version.ts";
import { findDuplicateRun, queueRun, type RunContext } from "./runs.ts";

/* Backs up the data before an operation that keeps no copy of it: a restore into a primary, or a database's new image. */

/** Half of the default timeout of a stack's deploy, which leaves the other half for the update. */
const maxUpdateDelayMs = 5 * 60_000;

/** A preview's data is disposable. A restored cluster may be a drill, which must not write to production's repositories. */
export function findAutomaticTarget(view: View, { spec }: ConfiguredService): string | undefined {
  if (view.cluster()?.schedulesSuspendedAt !== undefined || findPreview(view, spec.Labels) !== undefined)
    return undefined;
  const target = findBackupTarget(view, spec);
  return target === undefined ? undefined : view.backupTarget(target)?.id;
}

/** Returns the ID of the backup, or undefined if the service cannot have one. */
export function backUpBeforeRestore(draft: Draft, service: ConfiguredService, context: RunContext): string | undefined {
  const target = findAutomaticTarget(draft, service);
  if (target === undefined) return undefined;
  return queueBackup(draft, { service, slot: primaryDumpSlot, target, precedes: { kind: "restore" } }, context);
}

/** A replica that does not run is updated at once, because the new image may be the fix. */
export function backUpBeforeUpdate(draft: Draft, before: ConfiguredService, context: RunContext): void {
  const current = getRequestedService(requireRow(draft, "service", before.id));
  const isOtherImage = ({ ContainerSpec }: Task["spec"]): boolean =>
    !isSameImage(ContainerSpec.Image, current.spec.TaskTemplate.ContainerSpec.Image);
  if (!isOtherImage(before.spec.TaskTemplate) || !isDatabaseService(before.spec) || isBackupOff(current.spec.Labels))
    return;
  if (findScheduledTarget(draft, before) === undefined) return;
  for (const slot of listBackupSlots(draft, before)) {
    const task = listRunningTasks(draft, { service: before, slot }).find(({ spec }) => isOtherImage(spec));
    const service = task && findTaskVersion(draft, current, task);
    const target = service && findAutomaticTarget(draft, service);
    if (service === undefined || target === undefined) continue;
    const until = context.now + maxUpdateDelayMs;
    const precedes = { kind: "update", specVersion: service.specVersion, until } as const;
    queueBackup(draft, { service, slot, target, precedes }, context);
  }
}

/** An unfinished backup serves the same purpose, and two backups of a replica would wait for each other. */
function queueBackup(
  draft: Draft,
  request: Replica & Required<Pick<BackupRun, "target" | "precedes">>,
  context: RunContext,
): string {
  const { service, slot, target, precedes } = request;
  const run = { ...getRunSubject(target, service), kind: "backup", slot, precedes } as const;
  const other = findDuplicateRun(draft, run);
  if (other === undefined) return queueRun(draft, run, context).id;
  if (other.state === "queued") draft.put("backupRun", { precedes, ...omit(other, ["isScheduled"]) });
  return other.id;
}

function listRunningTasks(view: View, { service, slot }: Replica): readonly Task[] {
  return [...view.tasksOfService(service.id)]
    .filter((task) => isReplica(task) && isLive(task) && isRunning(task) && task.away === undefined)
    .filter((task) => task.slot === slot || dumpsPrimary(service.spec));
}

/** Returns the reason why a restore must not start, or why an update must not wait any longer. */
export function findBackupFirstError(
  draft: Draft,
  run: BackupRun,
  replica: Replica | undefined,
  now: Instant,
): string | undefined {
  const { previousBackupId, precedes, step, heldAt } = run;
  const previous = previousBackupId === undefined ? undefined : draft.get("backupRun", previousBackupId);
  if (previous?.state === "failed")
    return `nothing was changed, because the backup of the current data has failed. To restore without that backup, add --skip-backup. The cause: ${previous.error}`;
  if (precedes?.kind !== "update" || replica === undefined) return undefined;
  // The clock may also have been set back.
  if (now >= precedes.until || now < precedes.until - 2 * maxUpdateDelayMs)
    return `the update to a new image has continued without this backup after ${formatWaitTime(maxUpdateDelayMs)}: before the next such update, run "skein backup run ${replica.service.spec.Name}"`;
  if (step === "commit" || heldAt !== undefined) return undefined;
  // A task with the new image may already be converting the files.
  const isUnchanged = listRunningTasks(draft, replica).some((task) => !isOutdated(task, replica.service, draft));
  return isUnchanged ? undefined : "the task with the previous image has stopped before its backup was complete";
}

export function describeBackupBeforeUpdate(view: View, id: ServiceId): readonly string[] {
  const run = [...view.unfinishedBackupRuns()].find(
    ({ service, precedes }) => service?.id === id && precedes?.kind === "update",
  );
  if (run === undefined) return [];
  return [
    `service ${run.service?.name} is backed up before it gets the new image, for at most ${formatWaitTime(maxUpdateDelayMs)}: to skip that, find the run with "skein backup runs", and pass it to "skein backup cancel"`,
  ];
}
