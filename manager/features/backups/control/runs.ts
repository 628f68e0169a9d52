import { assertPresent } from "../../../../base/assert.ts";
import { type Instant, never } from "../../../../base/clock.ts";
import { omit } from "../../../../base/collections.ts";
import type { BackupJob } from "../../../../model/backup/job.ts";
import {
  type BackupRun,
  cancelledError,
  getScheduleId,
  isUnfinished,
  type RunStep,
  type RunSubject,
  type SlotStatus,
} from "../../../../model/backup/run.ts";
import { newMeta } from "../../../../model/cluster/meta.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { isSame } from "../../../../model/service/spec-equality.ts";
import type { Id, NodeId } from "../../../../model/shared/id.ts";
import { endSwitch } from "../../../operations/volume-switch.ts";
import type { Draft } from "../../../store/draft.ts";
import { stopUpdate } from "./stop-update.ts";

/* Functions that create, update and finish the stored backup runs. */

export interface RunContext {
  readonly now: Instant;
  mint<Kind extends string>(): Id<Kind>;
}

/**
 * The limits on how many finished runs are kept. The first limit applies to each kind of run for each replica. The
 * second limit applies to the whole cluster.
 */
export const maxHistoryRunsPerReplica = 10;
const maxHistoryRuns = 1_000;

export type NewRun = RunSubject &
  Pick<BackupRun, "kind" | "slot" | "isScheduled" | "includesRecent" | "nodeId" | "backup" | "loadsIntoPrimary"> &
  Pick<BackupRun, "precedes" | "previousBackupId"> &
  Partial<Pick<BackupRun, "volumes">>;

export function queueRun(draft: Draft, fields: NewRun, context: RunContext): BackupRun {
  const number = [...draft.backupRuns()].reduce((highest, run) => Math.max(highest, run.number), 0) + 1;
  const run: BackupRun = {
    volumes: [],
    ...fields,
    ...(fields.backup && { backupId: fields.backup.id }),
    id: context.mint().slice(0, 12),
    meta: newMeta(context.now),
    number,
    state: "queued",
  };
  draft.put("backupRun", run);
  return run;
}

/** Returns the queued and running runs, oldest first. */
export function listUnfinishedRuns(draft: Draft): readonly BackupRun[] {
  return draft.find("backupRun", "state", "unfinished").toSorted((left, right) => left.number - right.number);
}

/** Returns an unfinished run that already does the same work, if there is one. */
export function findDuplicateRun(draft: Draft, fields: NewRun): BackupRun | undefined {
  return listUnfinishedRuns(draft).find((run) => isSameWork(run, fields));
}

export function isSameWork(left: NewRun, right: NewRun): boolean {
  return getHistoryKey(left) === getHistoryKey(right);
}

function getHistoryKey({ service, target, slot, kind }: NewRun): string {
  return `${getScheduleId(service?.id, target)} ${slot} ${kind}`;
}

/** Assigns the run's next job to its node. */
export function assignJob(draft: Draft, run: BackupRun & { nodeId: NodeId }, step: RunStep, spec: BackupJob): void {
  // Include the run's version in the job ID. A cluster state backup restarts after each leader change, and the new
  // leader must not reuse the previous leader's job.
  const id = `${run.id}-${step.toLowerCase()}-${run.meta.version}`;
  draft.put("backupRun", { ...omit(run, ["waitingFor", "isLocked"]), step, job: { id, spec } });
}

/** Ends the run, and marks it as failed if `error` is set. If the run stopped a task, that task is restarted. */
export function finishRun(draft: Draft, run: BackupRun, { now, error }: { now: Instant; error?: string }): void {
  const releasedRun = releaseRun(draft, run, now);
  const finishedRun: BackupRun = {
    ...omit(releasedRun, [
      "step",
      "job",
      "backup",
      "waitingFor",
      "isLocked",
      "blockedSince",
      "outsideData",
      "repositoryWarning",
      "directory",
    ]),
    state: error === undefined ? "complete" : "failed",
    endedAt: now,
    ...(error !== undefined && { error }),
  };
  draft.put("backupRun", finishedRun);
  recordDelay(draft, run, undefined);
  recordResult(draft, { ...run, ...finishedRun }, now);
  trimHistory(draft, finishedRun);
  if (error !== undefined && error !== cancelledError) stopUpdate(draft, run, now);
}

/** If the run stopped a task, allows that task to restart. Returns the run with the downtime recorded. */
export function releaseRun(draft: Draft, run: BackupRun, now: Instant): BackupRun {
  if (run.heldAt === undefined) return run;
  if (run.service !== undefined) endSwitch(draft, run.id);
  return { ...omit(run, ["heldAt"]), downtimeMs: Math.max(0, now - run.heldAt) };
}

/** Stores the run's result in the corresponding schedule. Backup alerts and metrics are computed from the schedules. */
function recordResult(draft: Draft, run: BackupRun, now: Instant): void {
  const { kind, error, slot, service, target, startedAt = now } = run;
  const schedule = draft.backupSchedule(getScheduleId(service?.id, target));
  // Pruning covers all replicas, so its result is stored with the first replica.
  const key = kind === "prune" ? (Object.keys(schedule?.slots ?? {})[0] ?? slot) : slot;
  const before = schedule?.slots[key];
  // Restores are not tracked. The user who started a restore sees its result directly, and a failed restore changes
  // nothing.
  const isTracked = kind === "backup" || kind === "verify" || kind === "prune";
  if (schedule?.target !== target || before === undefined || !isTracked || error === cancelledError) return;
  // Verifying an older backup, or another service's, does not show that the newest backup can be restored.
  const { time = now, service: author = service?.name } = run.backup ?? {};
  const isOlder =
    before.lastGoodAt === undefined ? time <= (before.verifiedBackup?.time ?? 0) : time < before.lastGoodAt;
  const isOtherBackup = isOlder || author !== service?.name;
  const failures = {
    ...omit(before.failures ?? {}, kind === "verify" && isOtherBackup ? [] : [kind]),
    ...(error !== undefined && { [kind]: { at: now, error } }),
  };
  const { outsideData, repositoryWarning, localWarning, volumes } = run;
  const isGoodBackup = error === undefined && kind === "backup";
  const status: SlotStatus = {
    ...(isGoodBackup
      ? omit(before, ["outsideData", "repositoryWarning", "localWarning", "mayCreateRepository", "needsReadBack"])
      : before),
    failures,
    ...(isGoodBackup && { lastGoodAt: startedAt, volumes }),
    ...(isGoodBackup && outsideData !== undefined && { outsideData }),
    ...(isGoodBackup && repositoryWarning !== undefined && { repositoryWarning }),
    ...(isGoodBackup && localWarning !== undefined && { localWarning }),
    ...(isGoodBackup && service === undefined && { lastVerifiedAt: now }), // See `planCommitChecks`.
    ...(error === undefined && kind === "verify" && { lastVerifiedAt: now }),
    ...(error === undefined && kind === "verify" && getVerifiedBackup(run, before)),
  };
  draft.put("backupSchedule", {
    ...omit(schedule, isGoodBackup ? ["missing"] : []),
    slots: { ...schedule.slots, [key]: status },
  });
  if (kind === "verify") recordVerification(draft, run.id, status);
}

function recordVerification(draft: Draft, runId: string, { verifiedBackup, failures }: SlotStatus): void {
  const verification = {
    ...(verifiedBackup && { verifiedBackup }),
    ...(failures?.verify && { failures: { verify: failures.verify } }),
  };
  draft.put("backupRun", { ...assertPresent(draft.get("backupRun", runId), "the finished run"), verification });
}

/** Returns the results of earlier verifications, which still apply if the service or the replica is created again. */
export function findLastVerification(view: View, subject: RunSubject, slot: number): BackupRun["verification"] {
  const { target, repository, service } = subject;
  return [...view.backupRuns()]
    .filter((run) => run.verification !== undefined && run.slot === slot && run.service?.name === service?.name)
    .filter((run) => run.target === target && run.repository === repository)
    .sort((left, right) => right.number - left.number)[0]?.verification;
}

function getVerifiedBackup({ backup, service }: BackupRun, before: SlotStatus): Pick<SlotStatus, "verifiedBackup"> {
  if (backup === undefined || backup.service !== service?.name) return {};
  const { id, time } = backup;
  // Comparing with `lastGoodAt` too lets a new backup win after the clock was set back.
  const isNewest = time >= Math.min(before.verifiedBackup?.time ?? 0, before.lastGoodAt ?? never);
  return isNewest ? { verifiedBackup: { id, time } } : {};
}

/** Stores the reason why the run has been waiting for too long, or clears that reason. */
export function recordDelay(draft: Draft, run: BackupRun, delay: { at: Instant; reason: string } | undefined): void {
  const schedule = draft.backupSchedule(getScheduleId(run.service?.id, run.target));
  const before = schedule?.slots[run.slot];
  // The replica has one entry, which belongs to the first run that was delayed.
  if (schedule === undefined || before === undefined || (before.delay?.runId ?? run.id) !== run.id) return;
  const status: SlotStatus = { ...omit(before, ["delay"]), ...(delay && { delay: { ...delay, runId: run.id } }) };
  if (!isSame(status, before))
    draft.put("backupSchedule", { ...schedule, slots: { ...schedule.slots, [run.slot]: status } });
}

/**
 * Deletes the oldest finished runs beyond the history limits. The run that has just ended is always kept, because a
 * client may be waiting for its result.
 */
function trimHistory(draft: Draft, ended: BackupRun): void {
  const otherRuns = [...draft.backupRuns()]
    .filter((run) => !isUnfinished(run) && run.id !== ended.id)
    .sort((left, right) => right.number - left.number);
  const key = getHistoryKey(ended);
  const surplus = new Set(otherRuns.filter((run) => getHistoryKey(run) === key).slice(maxHistoryRunsPerReplica - 1));
  const excessRuns = otherRuns.filter((run) => !surplus.has(run)).slice(maxHistoryRuns - 1);
  for (const { id } of [...surplus, ...excessRuns]) draft.drop("backupRun", id);
}

/**
 * Removes unfinished runs after the cluster state has been restored from a backup. These runs were in progress when the
 * backup was taken, and ended long ago. Repeating a restore or a prune would destroy newer data.
 */
export function dropUnfinishedRuns(draft: Draft, now: Instant): void {
  for (const run of listUnfinishedRuns(draft)) {
    releaseRun(draft, run, now);
    recordDelay(draft, run, undefined);
    draft.drop("backupRun", run.id);
  }
}

/** Oldest first. */
export function listGoodRuns(view: View, target: string): readonly BackupRun[] {
  return [...view.backupRuns()]
    .filter((run) => run.target === target && run.kind === "backup" && run.state === "complete")
    .sort((left, right) => left.number - right.number);
}
