import type { Instant } from "../../base/clock.ts";
import type { Task } from "./task.ts";

/** Returns the task marked as orphaned because its node was removed from the swarm. */
export function markOrphaned(task: Task, now: Instant): Task {
  const message = "Task belonged to a node that has been deleted";
  return { ...task, status: { ...task.status, state: "orphaned", timestamp: now, message } };
}
