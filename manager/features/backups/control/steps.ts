import type { Instant } from "../../../../base/clock.ts";
import { omit } from "../../../../base/collections.ts";
import type { BackupCommand } from "../../../../model/backup/command.ts";
import {
  type BackupJob,
  type InstallJob,
  isNodeOutOfSpace,
  isOutOfSpace,
  type JobReport,
  lacksRestoreSpace,
  type RestoreJob,
  type Snapshot,
} from "../../../../model/backup/job.ts";
import type { BackupRun } from "../../../../model/backup/run.ts";
import {
  findBackups,
  findNewestBackup,
  listBackedUpVolumes,
  toTagValue,
} from "../../../../model/backup/stored-backup.ts";
import { volumeId } from "../../../../model/cluster/volume.ts";
import { isSame } from "../../../../model/service/spec-equality.ts";
import { precondition, SkeinError } from "../../../../model/shared/error.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import { isLive } from "../../../../model/task/task.ts";
import { getKeptVolumeName } from "../../../../model/volume/move-protocol.ts";
import { findSwitch, type RestoreSwitch } from "../../../../model/volume/switch.ts";
import { hasStackPrefix } from "../../../authz/rbac/stack-owner.ts";
import { abandonReleaseTasks } from "../../../operations/recovery.ts";
import { listVolumes, type Replica } from "../../../operations/replica.ts";
import { lockSlot } from "../../../operations/slot-lock.ts";
import { beginSwitch, commitSwitch, stopForSwitch, updateSwitch } from "../../../operations/volume-switch.ts";
import { createDraft, type Draft, mergeDraft } from "../../../store/draft.ts";
import { listSidecarTasks } from "../../../volume/sidecars.ts";
import { describeOtherWriter, findDataNode, mayStopForBackup, tooFewTasksError } from "../backup-job.ts";
import { checkDestination } from "../restore-plan.ts";
import { explainDamage, planCommitChecks } from "../verification.ts";
import { recordDamage } from "./damage.ts";
import { applyFindings } from "./findings.ts";
import { forgetExpiredSnapshots, formatFullTargetFix, pruneFullTarget, queuePruning } from "./prune.ts";
import { assignJob, finishRun, type RunContext, releaseRun } from "./runs.ts";
import {
  findOperationObstacle,
  getDowntimeError,
  getDowntimeLimit,
  getLockReason,
  isStoppedByRun,
} from "./slot-lock.ts";
import { findReplica, type StartedRun, startRestoreJob } from "./start-run.ts";
import { rememberRepository } from "./targets.ts";

/* Moves a run to its next step when the current step has ended. */

/**
 * Calls `change`. If `change` throws SkeinError, its writes are discarded, and the backup run fails with the error's
 * message.
 */
export function applyOrFailRun(
  draft: Draft,
  run: BackupRun,
  { now }: RunContext,
  change: (draft: Draft) => void,
): void {
  const nestedDraft = createDraft(draft);
  try {
    change(nestedDraft);
    mergeDraft(draft, nestedDraft);
  } catch (error) {
    if (!(error instanceof SkeinError)) throw error;
    finishRun(draft, run, { now, error: error.message.replace(/^rpc error: code = \w+ desc = /, "") });
  }
}

export function applyJobReport(
  draft: Draft,
  { id, jobId, report }: BackupCommand & { kind: "reportBackupJob" },
  context: RunContext,
): void {
  const stored = draft.get("backupRun", id);
  if (stored?.job?.id !== jobId || stored.nodeId === undefined || stored.step === "stopping") return;
  if (mayBeOutdated(stored) && report.isLocked !== true) {
    const fields = ["step", "job", "nodeId", "hostname", "startedAt", "waitingFor", "isLocked"] as const;
    draft.put("backupRun", { ...omit(stored, fields), state: "queued" });
    return;
  }
  const { spec } = stored.job;
  const run = { ...withProgress(stored, report), nodeId: stored.nodeId };
  recordDamage(draft, run, report, context.now);
  if (report.state === "failed") failJob(draft, run, report.error ?? "the job failed", context);
  else if (report.state === "complete")
    applyOrFailRun(draft, run, context, (nestedDraft) => completeJob(nestedDraft, run, { spec, report }, context));
  else if (!isSame(run, stored)) draft.put("backupRun", run);
}

/**
 * Other operations overtake a backup that waits for a repository lock. If it has not read the data yet, it starts over
 * afterwards, because its task may have been replaced, or a release command may be running.
 */
function mayBeOutdated({ isLocked, service, step, heldAt }: BackupRun): boolean {
  return isLocked === true && service !== undefined && heldAt === undefined && (step === "warmUp" || step === "store");
}

function failJob(draft: Draft, run: StartedRun, error: string, context: RunContext): void {
  const isFull = run.kind === "backup" && isOutOfSpace(error);
  // Removing backups would not help if the node's own disk is full.
  const nodeFix = isNodeOutOfSpace(error) && `free up disk space on node ${run.hostname}`;
  const recoveryFix = run.kind === "recover" && lacksRestoreSpace(error) && "or select another node with --node";
  const fix = nodeFix || recoveryFix || (isFull && formatFullTargetFix(run));
  const explanation = fix || explainDamage(run, error) || explainInterruptedDump(draft, run, error);
  finishRun(draft, run, { ...context, error: explanation === undefined ? error : `${error}; ${explanation}` });
  // No backup may succeed until a prune has removed the expired backups and the data of the failed attempts.
  if (isFull) pruneFullTarget(draft, run, context);
}

/** A dump command is killed when its container stops, and the node then reports only the exit code. */
function explainInterruptedDump(
  draft: Draft,
  { job, nodeId, hostname }: StartedRun,
  error: string,
): string | undefined {
  if (job?.spec.kind !== "dump" || error.startsWith("restic ")) return undefined;
  const task = draft.task(job.spec.taskId);
  if (task !== undefined && isLive(task))
    return error.includes("exited with code 137") ? "the command was killed: check the task's memory limit" : undefined;
  const cause = draft.node(nodeId)?.spec.Availability === "drain" ? `, because node ${hostname} was drained` : "";
  return `the task stopped during the backup${cause}: back up the service again when its task is running`;
}

function withProgress(
  run: BackupRun,
  { bytes, totalBytes, addedBytes, pausedMs, message, isLocked, state }: JobReport,
): BackupRun {
  const isTransfer = run.step === "warmUp" || run.step === "store" || run.step === "restore";
  return {
    ...omit(run, ["waitingFor", "isLocked"]),
    ...(state === "running" && isLocked === true && { isLocked }),
    ...(state === "running" && message !== undefined && { waitingFor: message }),
    ...(isTransfer && bytes !== undefined && { bytes }),
    ...(isTransfer && totalBytes !== undefined && { totalBytes }),
    ...(isTransfer &&
      state === "complete" &&
      addedBytes !== undefined && { addedBytes: (run.addedBytes ?? 0) + addedBytes }),
    ...(pausedMs !== undefined && { downtimeMs: pausedMs }),
  };
}

interface JobResult {
  readonly spec: BackupJob;
  readonly report: JobReport;
}

function completeJob(draft: Draft, started: StartedRun, result: JobResult, context: RunContext): void {
  const { spec, report } = result;
  const run = applyFindings(draft, started, report);
  const { now } = context;
  if (run.step === "warmUp") stopTask(draft, run, now);
  else if (run.step === "store") commitSnapshots(draft, run, result, now);
  else if (spec.kind === "restore" && run.kind !== "verify") {
    requireRestorable(draft, run, spec);
    rejectRepeatedRestore(draft, run, spec, now);
    stopTask(draft, run, now);
  } else if (spec.kind === "install") {
    if (findReplica(draft, run) !== undefined) commitSwitch(draft, requireSwitch(draft, run), now);
    const previousVolumes = spec.volumes
      .map(({ previousName }) => previousName)
      .filter((name) => report.previousVolumes?.includes(name) === true);
    finishRun(draft, { ...run, previousVolumes }, context);
  } else {
    finishRun(draft, run, context);
    if (spec.kind !== "commit") return;
    rememberRepository(draft, run);
    queuePruning(draft, run, context);
  }
}

function stopTask(draft: Draft, run: StartedRun, now: Instant): void {
  const replica = requireReplica(draft, run);
  if (run.kind === "backup") {
    const node = findDataNode(draft, replica);
    if (typeof node === "string" && node !== run.nodeId)
      throw precondition("the volumes moved to another node during the backup");
    if (!mayStopForBackup(draft, replica)) throw precondition(tooFewTasksError);
    const volumes = run.job?.spec.kind === "volumes" ? run.job.spec.volumes : [];
    const writer = describeOtherWriter(draft, replica, { nodeId: run.nodeId, volumes });
    if (writer !== undefined) throw precondition(writer.obstacle);
  }
  if (run.kind === "recover") abandonReleaseTasks(draft, replica, now);
  const { id, slot, nodeId: to, job } = run;
  const lock = { reason: getLockReason(run), until: now + getDowntimeLimit(replica, run) };
  if (job?.spec.kind === "restore") {
    const volumes = job.spec.volumes.map(({ name }) => name);
    const subject = { id, serviceId: replica.service.id, slot, volumes, from: to, to, startedAt: now };
    const next = { ...subject, source: "backup", phase: "switching", abandoned: [] } as const;
    beginSwitch(draft, next);
    stopForSwitch(draft, next, lock);
  } else lockSlot(draft, replica.service.id, { owner: id, slot, ...lock });
  draft.put("backupRun", { ...run, step: "stopping", heldAt: now });
}

function requireSwitch(draft: Draft, { id }: BackupRun): RestoreSwitch {
  const current = findSwitch(draft, id);
  if (current?.source !== "backup") throw precondition("the run no longer holds the replica");
  return current;
}

/** Starts the run's next job once the replica's task has stopped. A restore also waits for the sidecars. */
export function continueAfterStop(draft: Draft, run: StartedRun, replica: Replica): void {
  const previous = run.job?.spec;
  if (previous?.kind === "volumes")
    assignJob(draft, run, "store", {
      kind: "volumes",
      volumes: previous.volumes,
      isExclusive: true,
      expects: { target: run.target, exists: true },
    });
  if (previous?.kind !== "restore") return;
  const current = requireSwitch(draft, run);
  if (listSidecarTasks(draft, replica.service, run.nodeId, current.volumes).length > 0) return;
  updateSwitch(draft, { ...current, abandoned: requireRestorable(draft, run, previous) });
  const job: InstallJob = {
    kind: "install",
    volumes: previous.volumes.map(({ name, stagingName }) => {
      return { name, stagingName, previousName: getKeptVolumeName(name, run.id) };
    }),
    ...(run.service?.stack !== undefined && { stack: run.service.stack }),
  };
  // The lock no longer expires, because only the node can confirm that the volumes are complete.
  lockSlot(draft, replica.service.id, { owner: run.id, slot: run.slot, reason: getLockReason(run) });
  assignJob(draft, run, "install", job);
}

/**
 * Checks that the staged data can still be restored to this service and node. Returns the nodes whose volume copies the
 * restore replaces.
 */
function requireRestorable(draft: Draft, run: StartedRun, job: RestoreJob): readonly NodeId[] {
  const replica = requireReplica(draft, run);
  const mounted = listVolumes(draft, replica, run.nodeId).map(({ name }) => name);
  const removed = job.volumes.find(({ name }) => !mounted.includes(name));
  if (removed !== undefined)
    throw precondition(
      `nothing was changed, because an update has removed volume ${removed.name} from the service: request the ${run.kind === "recover" ? "recovery" : "restore"} again, or roll back the update first`,
    );
  const kind = run.kind === "recover" ? "recover" : "restore";
  // Another operation may have started since the run was admitted.
  const obstacle = findOperationObstacle(draft, replica, run);
  if (obstacle !== undefined) throw precondition(obstacle.obstacle);
  const copies = checkDestination(draft, { ...replica, kind, nodeId: run.nodeId }, job);
  return [...new Set(copies.map(({ nodeId }) => nodeId))];
}

/**
 * After `--force-new-cluster` on a manager that was behind, the cluster state may contain a restore that ended long ago.
 * The marks on the node then show a decision that is newer than the request.
 */
function rejectRepeatedRestore(draft: Draft, run: StartedRun, { volumes }: RestoreJob, now: Instant): void {
  for (const { name } of volumes) {
    const decidedAt = draft.volume(volumeId(run.nodeId, name))?.decidedAt ?? 0;
    // A time in the future is the result of a clock jump, and must not block every restore.
    if (decidedAt > run.meta.createdAt && decidedAt <= now)
      throw precondition(
        `nothing was changed, because volume ${name} on ${run.hostname} was restored or replaced after this run was requested: check the data, and request the ${run.kind === "recover" ? "recovery" : "restore"} again only if it is still needed`,
      );
  }
}

/**
 * Commits the snapshots of a backup. Fails if a snapshot is missing, or if a task that had to stay stopped was
 * restarted before the snapshots were complete.
 */
function commitSnapshots(draft: Draft, run: StartedRun, { spec, report }: JobResult, now: Instant): void {
  const snapshotIds = [...new Set(report.snapshotIds)];
  const expected = spec.kind === "volumes" ? spec.volumes.length : 1;
  if (snapshotIds.length !== expected)
    throw precondition(`the node reported ${snapshotIds.length} of ${expected} snapshots`);
  const replica = run.heldAt === undefined ? undefined : requireReplica(draft, run);
  if (replica !== undefined && !isStoppedByRun(replica, run)) throw precondition(getDowntimeError(replica, run));
  assignJob(draft, { ...releaseRun(draft, run, now), nodeId: run.nodeId }, "commit", {
    kind: "commit",
    snapshotIds,
    ...planCommitChecks(draft, run),
  });
}

export function applySnapshotList(
  draft: Draft,
  { id, result }: BackupCommand & { kind: "reportSnapshots" },
  context: RunContext,
): void {
  const stored = draft.get("backupRun", id);
  if (stored?.step !== "list" || stored.nodeId === undefined) return;
  const run = { ...stored, nodeId: stored.nodeId };
  applyOrFailRun(draft, run, context, (nestedDraft) => {
    if ("error" in result) throw precondition(result.error);
    if (run.kind === "prune") forgetExpiredSnapshots(nestedDraft, run, result.snapshots, context.now);
    else verifyNewestBackup(nestedDraft, run, result.snapshots, context.now);
  });
}

function verifyNewestBackup(draft: Draft, run: StartedRun, snapshots: readonly Snapshot[], now: Instant): void {
  const backup = findNewestBackup(findBackups(snapshots, run.service?.name), run.slot, now);
  if (backup === undefined) throw precondition(`target ${run.target} has no backup of the service`);
  const replica = requireReplica(draft, run);
  // No user has authorized this run. A deployer who has replaced an admin's mount must not get that volume's data.
  const stack = run.service?.stack;
  const mounted = listVolumes(draft, replica, run.nodeId).map(({ name }) => toTagValue(name));
  const foreign = listBackedUpVolumes(backup).find(
    (name) => stack !== undefined && !hasStackPrefix(name, stack) && !mounted.includes(name),
  );
  if (foreign !== undefined)
    throw precondition(
      `the newest backup contains volume ${foreign}, which the service no longer mounts: make a new backup`,
    );
  startRestoreJob(draft, { ...run, backup, backupId: backup.id }, replica);
}

function requireReplica(draft: Draft, run: BackupRun): Replica {
  const replica = findReplica(draft, run);
  if (replica === undefined) throw precondition("the service was removed");
  return replica;
}
