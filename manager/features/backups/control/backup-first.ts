import type { Instant } from "../../../../base/clock.ts";
import { omit } from "../../../../base/collections.ts";
import { formatWaitTime } from "../../../../base/duration.ts";
import { findBackupTarget } from "../../../../model/backup/coverage.ts";
import { hasFailedBackupBeforeUpdate } from "../../../../model/backup/image-backups.ts";
import { dumpsPrimary, primaryDumpSlot } from "../../../../model/backup/primary-dump.ts";
import { type BackupRun, getRunSubject } from "../../../../model/backup/run.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { isBackupOff } from "../../../../model/labels/features/backups.ts";
import { isStopped } from "../../../../model/labels/stopped.ts";
import { getRequestedService, isReplica } from "../../../../model/release/hold.ts";
import { isDatabaseService } from "../../../../model/service/database-service.ts";
import { automaticUpdateAuthor } from "../../../../model/service/follow.ts";
import { isSameImage } from "../../../../model/service/same-image.ts";
import { type ConfiguredService, isUpdatePaused } from "../../../../model/service/service.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type { ServiceId } from "../../../../model/shared/id.ts";
import { findPreview } from "../../../../model/stack/preview.ts";
import { isLive, isRunning, type Task } from "../../../../model/task/task.ts";
import { requireRow } from "../../../control/check.ts";
import { listSlotReplicas, type Replica } from "../../../operations/replica.ts";
import { lockSlot } from "../../../operations/slot-lock.ts";
import { isOutdated } from "../../../plan/reconcile/outdated.ts";
import { createDraft, type Draft, mergeDraft } from "../../../store/draft.ts";
import { findDataNode } from "../backup-job.ts";
import { findScheduledTarget } from "../covered-services.ts";
import { listBackupSlots } from "../primary.ts";
import { findTaskVersion } from "../task-version.ts";
import { findDuplicateRun, queueRun, type RunContext } from "./runs.ts";
import { getLockReason } from "./slot-lock.ts";

/* Backs up the data before an operation that keeps no copy of it: a restore into a primary, or a database's new image. */

/** Half of the default timeout of a stack's deploy, which leaves the other half for the update. */
const maxUpdateDelayMs = 5 * 60_000;
/** The new image may be the fix for a crash. */
const maxUpdateDelaysMs = { running: maxUpdateDelayMs, stopped: maxUpdateDelayMs, crashed: 30_000 };
/** For this long, a manual backup takes the place of a backup that does not finish within those limits. */
const manualBackupValidityMs = 60 * 60_000;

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

export function backUpBeforeUpdate(draft: Draft, before: ConfiguredService, context: RunContext): void {
  const current = getRequestedService(requireRow(draft, "service", before.id));
  const isOtherImage = ({ ContainerSpec }: Task["spec"]): boolean =>
    !isSameImage(ContainerSpec.Image, current.spec.TaskTemplate.ContainerSpec.Image);
  if (!isDatabaseService(before.spec) || isBackupOff(current.spec.Labels)) return;
  const isNewImage = isOtherImage(before.spec.TaskTemplate);
  const hasFailed = hasFailedBackupBeforeUpdate(draft, before.id);
  // An update that a failed backup has paused must not continue without that backup.
  if (!isNewImage && !(hasFailed && isUpdatePaused(before))) return;
  if (findScheduledTarget(draft, before) === undefined) return;
  const idleState = isStopped(before.spec) || before.spec.Mode.Replicated?.Replicas === 0 ? "stopped" : "crashed";
  // The user has accepted this loss at the gate, unless the update is automatic.
  const isRiskAccepted = isNewImage && hasFailed && current.revision?.by !== automaticUpdateAuthor;
  for (const slot of listBackupSlots(draft, before)) {
    const running = listRunningTasks(draft, { service: before, slot });
    const replicaState = running.length > 0 ? "running" : idleState;
    const task = running.find(({ spec }) => isOtherImage(spec));
    const service =
      running.length > 0
        ? task && findTaskVersion(draft, current, task)
        : findIdleVersion(draft, before, current, slot);
    const target = service && findAutomaticTarget(draft, service);
    if (service === undefined || target === undefined || !isOtherImage(service.spec.TaskTemplate)) continue;
    const until = context.now + maxUpdateDelaysMs[replicaState];
    const isOptional = isRiskAccepted || hasRecentManualBackup(draft, { service, slot }, context.now);
    const guard = !isOptional && { guardedImage: current.spec.TaskTemplate.ContainerSpec.Image };
    const precedes = { kind: "update", specVersion: service.specVersion, until, replicaState, ...guard } as const;
    const request = { service, slot, target, precedes };
    if (replicaState === "running") queueBackup(draft, request, context);
    else queueBackupWithLock(draft, request, context);
  }
}

function hasRecentManualBackup(view: View, { service, slot }: Replica, now: Instant): boolean {
  return [...view.backupRuns()]
    .filter((run) => run.service?.id === service.id && run.slot === slot && run.kind === "backup")
    .filter(({ state, isScheduled, precedes }) => state === "complete" && !isScheduled && precedes === undefined)
    .some(({ endedAt = 0 }) => endedAt <= now && now - endedAt < manualBackupValidityMs);
}

/** Returns the version that ran last in the slot, if the files can be backed up now, and restored later. */
function findIdleVersion(
  view: View,
  before: ConfiguredService,
  current: ConfiguredService,
  slot: number,
): ConfiguredService | undefined {
  const replica = { service: before, slot };
  if (dumpsPrimary(before.spec) || typeof findDataNode(view, replica) !== "string") return undefined;
  const task = listSlotReplicas(view, before, slot).findLast(({ status }) => status.runningAt !== undefined);
  return (task && findTaskVersion(view, current, task)) ?? before;
}

/** Nothing else would keep the planner from starting the new image. */
function queueBackupWithLock(
  draft: Draft,
  request: Replica & {
    readonly target: string;
    readonly precedes: BackupRun["precedes"] & { kind: "update"; until: Instant };
  },
  context: RunContext,
): void {
  const { service, slot, precedes } = request;
  const nested = createDraft(draft);
  const run = requireRow(nested, "backupRun", queueBackup(nested, request, context));
  if (run.state !== "queued" || run.heldAt !== undefined) return;
  try {
    lockSlot(nested, service.id, { owner: run.id, slot, reason: getLockReason(run), until: precedes.until });
  } catch (error) {
    if (error instanceof SkeinError) return;
    throw error;
  }
  nested.put("backupRun", { ...run, precedes, heldAt: context.now });
  mergeDraft(draft, nested);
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
  const row = other.state === "queued" ? { precedes, ...omit(other, ["isScheduled"]) } : other;
  draft.put("backupRun", precedes.kind === "update" ? withGuard(row, precedes) : row);
  return other.id;
}

/** Makes a backup's failure stop this update. A backup that is already reading data gets no shorter deadline. */
function withGuard(run: BackupRun, update: BackupRun["precedes"] & { kind: "update" }): BackupRun {
  const { guardedImage } = update;
  if (run.precedes === undefined && guardedImage === undefined) return run;
  const own = run.precedes ?? (run.isLocked ? update : omit(update, ["until"]));
  if (own.kind !== "update") return run;
  return { ...run, precedes: { ...omit(own, ["guardedImage"]), ...(guardedImage && { guardedImage }) } };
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
  if (precedes?.kind !== "update" || precedes.until === undefined || replica === undefined) return undefined;
  // The clock may also have been set back.
  if (now >= precedes.until || now < precedes.until - 2 * maxUpdateDelayMs)
    return `the backup did not finish within the ${formatWaitTime(maxUpdateDelaysMs[precedes.replicaState])} that an update to a new image waits: before such an update, run "skein backup run ${replica.service.spec.Name}"`;
  if (step === "commit" || heldAt !== undefined) return undefined;
  // A task with the new image may already be converting the files.
  const isUnchanged = listRunningTasks(draft, replica).some((task) => !isOutdated(task, replica.service, draft));
  return isUnchanged ? undefined : "the task with the previous image has stopped before its backup was complete";
}

export function describeBackupBeforeUpdate(view: View, id: ServiceId): readonly string[] {
  const run = [...view.unfinishedBackupRuns()].find(
    ({ service, precedes }) => service?.id === id && precedes?.kind === "update",
  );
  if (run?.precedes?.kind !== "update" || run.precedes.until === undefined) return [];
  return [
    `service ${run.service?.name} is backed up before it gets the new image, for at most ${formatWaitTime(maxUpdateDelaysMs[run.precedes.replicaState])}: to skip that, find the run with "skein backup runs", and pass it to "skein backup cancel"`,
  ];
}
