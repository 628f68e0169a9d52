import type { Instant } from "../../base/clock.ts";
import type { Task } from "./task.ts";

/*
 * After a reboot, an application often exits until its database is up, and on a full disk the engine fails with all kinds
 * of errors. Such failures are restarted with the usual delay, but they use no attempt, and are no crash loop of an update.
 */

/** Leaves a database time for its crash recovery. A longer period would hide real crashes from `MaxAttempts`. */
const recoveryMs = 120_000;
/** Nodes repeat their reports, and a repeated report should not cause a write. */
const minExtensionMs = 10_000;

/** Starts or extends the period. A job has none, because its `MaxAttempts` limits how often its work is repeated. */
export function withHostRecovery(task: Task, now: Instant): Task {
  const recoveryEndsAt = now + recoveryMs;
  const isCurrent = recoveryEndsAt - (task.recoveryEndsAt ?? Number.NEGATIVE_INFINITY) < minExtensionMs;
  return isCurrent || task.jobIteration !== undefined ? task : { ...task, recoveryEndsAt };
}

/** Whether the last change of the task's state, such as its exit, was within the period. */
export function isWithinHostRecovery({ recoveryEndsAt, status }: Task): boolean {
  return recoveryEndsAt !== undefined && status.timestamp < recoveryEndsAt;
}
