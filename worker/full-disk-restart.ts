import type { TaskItem } from "../model/task/assignment.ts";
import { decideRestart, type LocalReport } from "./local-restart.ts";

/*
 * On a full disk, the engine may be unable to create a container, and the managers to store a new task. The engine can
 * still start an existing container, so a task that exits there resumes like an interrupted task. Unlike an interruption,
 * the exit is subject to the restart policy.
 */

/** A task that exits again within this time is left to the leader, which backs off, alerts, and prefers other nodes. */
const minRunMs = 10_000;

/** Decides whether a running task that has exited on a full disk resumes. Returns undefined if the exit is reported. */
export function getFullDiskDelay(item: TaskItem, exit: LocalReport, ranMs: number): number | undefined {
  if (item.localRestart?.isReplaced === true || (exit.restartedAt !== undefined && ranMs < minRunMs)) return undefined;
  // The blockers apply when the task resumes.
  const decision = decideRestart(withoutBlocker(item), exit);
  if ("reason" in decision) return undefined;
  // The default delay only limits the rate of new tasks.
  return item.spec.RestartPolicy?.Delay === undefined ? 0 : decision.delayMs;
}

export function withoutBlocker(item: TaskItem): TaskItem {
  if (item.localRestart?.blockedBy === undefined) return item;
  const { blockedBy: _, ...localRestart } = item.localRestart;
  return { ...item, localRestart };
}
