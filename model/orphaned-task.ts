import type { Instant } from "../base/clock.ts";
import type { Task } from "./task.ts";

/** The task's row after its node was removed from the swarm. */
export function orphanedByRemoval(task: Task, now: Instant): Task {
  const message = "Task belonged to a node that has been deleted";
  return { ...task, status: { ...task.status, state: "orphaned", timestamp: now, message } };
}
