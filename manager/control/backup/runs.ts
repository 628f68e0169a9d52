import type { Instant } from "../../../base/clock.ts";
import { omit } from "../../../base/collections.ts";
import type { Id, NodeId } from "../../../base/id.ts";
import type { BackupJob } from "../../../model/backup/job.ts";
import {
  type BackupRun,
  getScheduleId,
  isUnfinished,
  type RunStep,
  type RunSubject,
  type SlotStatus,
} from "../../../model/backup/run.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import type { Draft } from "../../store/draft.ts";
import { releaseSlots } from "../service/hold.ts";

/* Creates, updates and ends the rows of backup runs. */

export interface RunContext {
  readonly now: Instant;
  mint<Kind extends string>(): Id<Kind>;
}

/** The number of finished runs that are kept for each replica and kind of run, and in the whole cluster. */
export const historyPerReplicaMax = 10;
const historyMax = 1_000;

export type NewRun = RunSubject & Pick<BackupRun, "kind" | "slot" | "isScheduled" | "nodeId" | "backup">;

export function queueRun(draft: Draft, fields: NewRun, context: RunContext): BackupRun {
  const number = [...draft.backupRuns()].reduce((highest, run) => Math.max(highest, run.number), 0) + 1;
  const run: BackupRun = {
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
export function listUnfinished(draft: Draft): readonly BackupRun[] {
  return draft.find("backupRun", "state", "unfinished").toSorted((left, right) => left.number - right.number);
}

/** Returns the unfinished run that already does the same work. */
export function findDuplicate(draft: Draft, fields: NewRun): BackupRun | undefined {
  return listUnfinished(draft).find((run) => getHistoryKey(run) === getHistoryKey(fields));
}

function getHistoryKey({ service, target, slot, kind }: NewRun): string {
  return `${getScheduleId(service?.id, target)} ${slot} ${kind}`;
}

/** Assigns the run's next job to its node. */
export function assignJob(draft: Draft, run: BackupRun & { nodeId: NodeId }, step: RunStep, spec: BackupJob): void {
  // A cluster state backup starts again on each new leader, which must not reuse the previous leader's job.
  const id = `${run.id}-${step.toLowerCase()}-${run.meta.version}`;
  draft.put("backupRun", { ...omit(run, ["waitingFor"]), step, job: { id, spec } });
}

/** Ends the run, which failed if there is an error. A task that the run has stopped starts again. */
export function finishRun(draft: Draft, run: BackupRun, { now, error }: { now: Instant; error?: string }): void {
  const released = releaseRun(draft, run, now);
  const finished: BackupRun = {
    ...omit(released, ["step", "job", "backup", "waitingFor", "blockedSince"]),
    state: error === undefined ? "complete" : "failed",
    endedAt: now,
    ...(error !== undefined && { error }),
  };
  draft.put("backupRun", finished);
  recordResult(draft, finished, now);
  trimHistory(draft, finished);
}

/** Lets the task start again if the run has stopped it, and returns the run with its downtime. */
export function releaseRun(draft: Draft, run: BackupRun, now: Instant): BackupRun {
  if (run.heldAt === undefined) return run;
  if (run.service !== undefined) releaseSlots(draft, run.service.id, run.id);
  return { ...omit(run, ["heldAt"]), downtimeMs: Math.max(0, now - run.heldAt) };
}

export const cancelledError = "the run was cancelled";

/** Records the result in the schedule's row, from which alerts and metrics are derived. */
function recordResult(draft: Draft, run: BackupRun, now: Instant): void {
  const { kind, error, slot, service, target, startedAt = now } = run;
  const schedule = draft.backupSchedule(getScheduleId(service?.id, target));
  // Pruning covers all replicas, so its result is stored with the first replica.
  const key = kind === "prune" ? (Object.keys(schedule?.slots ?? {})[0] ?? slot) : slot;
  const before = schedule?.slots[key];
  // The user who started a restore sees its result, and a failed restore has changed nothing.
  const isTracked = kind === "backup" || kind === "verify" || kind === "prune";
  if (schedule?.target !== target || before === undefined || !isTracked || error === cancelledError) return;
  const failures = {
    ...omit(before.failures ?? {}, [kind]),
    ...(error !== undefined && { [kind]: { at: now, error } }),
  };
  const status: SlotStatus = {
    ...before,
    failures,
    ...(error === undefined && kind === "backup" && { lastGoodAt: startedAt }),
    ...(error === undefined && kind === "verify" && { lastVerifiedAt: now }),
  };
  draft.put("backupSchedule", { ...schedule, slots: { ...schedule.slots, [key]: status } });
}

/** The run that has just ended is always kept, because a client may be waiting for its result. */
function trimHistory(draft: Draft, ended: BackupRun): void {
  const others = [...draft.backupRuns()]
    .filter((run) => !isUnfinished(run) && run.id !== ended.id)
    .sort((left, right) => right.number - left.number);
  const key = getHistoryKey(ended);
  const surplus = new Set(others.filter((run) => getHistoryKey(run) === key).slice(historyPerReplicaMax - 1));
  const overflow = others.filter((run) => !surplus.has(run)).slice(historyMax - 1);
  for (const { id } of [...surplus, ...overflow]) draft.drop("backupRun", id);
}

/**
 * Removes the runs that were unfinished when a cluster state backup was taken. They have ended long before that backup
 * is restored, and repeating a restore or a pruning would destroy newer data.
 */
export function dropUnfinishedRuns(draft: Draft, now: Instant): void {
  for (const run of listUnfinished(draft)) {
    releaseRun(draft, run, now);
    draft.drop("backupRun", run.id);
  }
}
