import { type Instant, nanosPerMs } from "../base/clock.ts";
import { times } from "../model/shared/limit.ts";
import type { TaskItem, TaskReport } from "../model/task/assignment.ts";
import { restartBlockers } from "../model/task/local-restart.ts";
import { listTaskSources } from "../model/volume/data-mount.ts";

/** A report as the worker stores it. The leader ignores the additional fields. */
export interface LocalReport extends TaskReport {
  /** The times of the container's latest restarts without a leader, or on a full disk. */
  readonly restartedAt?: readonly Instant[];
  /** Set on an interrupted task until its container has been started again. */
  readonly awaitsResume?: true;
  /** Set together with `awaitsResume` if the task has exited on a full disk. */
  readonly exitDelayMs?: number;
}

/** A search for the leader must last this long before the node restarts anything. An election takes less time. */
export const leaderlessGraceMs: number = 5_000;
/** Limits the rate of restarts if the policy has no delay. */
const minDelayMs = 1_000;

/** Decides whether a node without a leader starts the container of a terminated task again. */
export function decideRestart(
  { localRestart, spec }: TaskItem,
  { state, timestamp, restartedAt = [] }: LocalReport,
): { readonly delayMs: number } | { readonly reason: string } {
  if (localRestart === undefined || (state !== "failed" && state !== "complete"))
    return { reason: "only the leader can replace this task" };
  const { blockedBy, attempts = [] } = localRestart;
  // A newer leader may send a blocker that this version does not define.
  if (blockedBy !== undefined) return { reason: restartBlockers[blockedBy] ?? blockedBy };
  const { Condition = "any", Delay, MaxAttempts = 0, Window = 0 } = spec.RestartPolicy ?? {};
  if (Condition === "none" || (Condition === "on-failure" && state === "complete"))
    return { reason: `the restart condition is ${Condition}` };
  const counted = [...attempts, ...restartedAt].filter((at) => Window === 0 || at >= timestamp - Window / nanosPerMs);
  if (MaxAttempts > 0 && counted.length >= MaxAttempts) return { reason: "the restart policy has no attempts left" };
  return { delayMs: Math.max(minDelayMs, Delay === undefined ? times.restartDelayMs : Delay / nanosPerMs) };
}

/** Returns the restart times after one more restart, without those that the policy no longer needs. */
export function addRestart({ spec }: TaskItem, report: LocalReport | undefined, now: Instant): readonly Instant[] {
  return [...(report?.restartedAt ?? []), now].slice(-Math.max(1, spec.RestartPolicy?.MaxAttempts ?? 0));
}

/**
 * Whether a task must wait until a restarted container has stopped. The leader may have received the report of that
 * container's first exit. The leader then starts other tasks without waiting for the second exit.
 */
export function mustWaitForRestarted(task: TaskItem, restarted: TaskItem): boolean {
  if (restarted.desiredState === "running") return false;
  const volumes = listTaskSources(restarted);
  return isSameReplica(task, restarted) || listTaskSources(task).some((name) => volumes.includes(name));
}

export function isSameReplica(left: TaskItem, right: TaskItem): boolean {
  return left.serviceId === right.serviceId && left.slot === right.slot;
}
