import type { Instant } from "../../base/clock.ts";
import { omit } from "../../base/collections.ts";
import type { NodeId } from "../../base/id.ts";
import { isCommand } from "../../model/task/role.ts";
import { isTerminal, markAbandoned, type Task } from "../../model/task/task.ts";
import type { Draft } from "../store/draft.ts";
import { findTasksUsingVolumes, isNodeLost, listTasks, type Replica } from "./replica.ts";
import { switchVolumes } from "./volume-switch.ts";

interface Recovery {
  readonly names: readonly string[];
  readonly to: NodeId;
  /** The nodes whose copies are given up. */
  readonly abandoned: readonly NodeId[];
  readonly now: Instant;
}

/** Makes the replica use the volumes on `to`, without waiting for the abandoned nodes. */
export function recoverReplica(
  draft: Draft,
  { service, slot }: Replica,
  { names, to, abandoned, now }: Recovery,
): void {
  // Always pass `from`. Without it, `switchVolumes` would also abandon the copies of other replicas that are not
  // currently running.
  for (const from of abandoned.length > 0 ? new Set(abandoned) : [to])
    switchVolumes(draft, { serviceId: service.id, slot, names, to, from, now });
  // Clear the error message of the tasks that were waiting for the lost node. The message advises the user to start
  // with an empty volume, which is no longer necessary after the restore.
  for (const task of listTasks(draft, { service, slot }).filter(({ status }) => status.runningAt === undefined))
    draft.put("task", { ...task, status: omit(task.status, ["error", "blocked"]) });
  for (const nodeId of abandoned.filter((id) => isNodeLost(draft, id)))
    abandonTasks(draft, findTasksUsingVolumes(draft, nodeId, names), now);
}

/**
 * Abandons tasks whose node the user has declared lost. These may include tasks of other services that share the
 * abandoned volumes. Replacements do not wait for abandoned tasks, even with `skein.on-lost=fence`. If the node
 * returns, it stops the abandoned tasks.
 */
function abandonTasks(draft: Draft, tasks: readonly Task[], now: Instant): void {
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
