import type { Instant } from "../../base/clock.ts";
import { isCommand } from "../../model/task/role.ts";
import { isTerminal, markAbandoned, type Task } from "../../model/task/task.ts";
import type { Draft } from "../store/draft.ts";
import { isNodeLost, type Replica } from "./replica.ts";

/**
 * Abandons tasks whose node the user has declared lost. These may include tasks of other services that share the
 * abandoned volumes. Replacements do not wait for abandoned tasks, even with `skein.on-lost=fence`. If the node
 * returns, it stops the abandoned tasks.
 */
export function abandonTasks(draft: Draft, tasks: readonly Task[], now: Instant): void {
  for (const task of tasks) {
    const message = "the volume was recovered on another node";
    draft.put("task", {
      ...markAbandoned(task),
      status: { ...task.status, state: "orphaned", timestamp: now, message },
    });
  }
}

/**
 * Abandons any task that is running the service's release command on a node that is down or removed. Otherwise the
 * restore would have to wait for that node before it could stop the replica.
 */
export function abandonReleaseTasks(draft: Draft, { service }: Replica, now: Instant): void {
  const isReleaseOnLostNode = (task: Task): boolean =>
    isCommand(task) && !isTerminal(task) && task.nodeId !== undefined && isNodeLost(draft, task.nodeId);
  abandonTasks(draft, draft.tasksOfService(service.id).filter(isReleaseOnLostNode), now);
}
