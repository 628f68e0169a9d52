import { type Instant, never } from "../../base/clock.ts";
import { getDeletionTime } from "../../model/cluster/clock-jump.ts";
import { getServingService, isReplica } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { limits, times } from "../../model/shared/limit.ts";
import { getRun } from "../../model/task/role.ts";
import {
  compareByAge,
  holdsAddresses,
  isAssigned,
  isDesiredAlive,
  isTerminal,
  markOrphaned,
  type Task,
} from "../../model/task/task.ts";
import type { Draft } from "../store/draft.ts";
import type { PlanContext } from "./index/plan-context.ts";
import { getSlotKey } from "./index/slot.ts";
import { isOrphanedAfterTimeout } from "./reconcile/down-node.ts";
import { isUpdateTask } from "./reconcile/update-tasks.ts";
import { releaseStandaloneContainers } from "./standalone-containers.ts";
import { dropReplicas, releaseReplicas } from "./track-replicas.ts";

/**
 * Deletes the records that a service no longer needs. These are terminated tasks that are marked for removal, and tasks
 * beyond the history limit. A removed service is itself deleted last. If `tasks` contains any task of a slot, it must
 * contain all tasks of that slot. Returns false if the next planning cycle must continue the work.
 */
export function reapService(draft: Draft, service: Service, tasks: readonly Task[], cycle: PlanContext): boolean {
  if (!orphanOnRemovedNodes(draft, tasks, cycle)) return false;
  const removableTasks = tasks.filter((task) => task.desiredState === "remove" && canBeDeleted(draft, task));
  // Release tasks and canary tasks each have a separate history limit, so that they never push a replica's last task
  // out of the history.
  const histories = tasks.every(isReplica) ? [tasks] : [...Map.groupBy(tasks, ({ role }) => role.kind).values()];
  const tasksToDelete = [
    ...removableTasks,
    ...histories.flatMap((history) => findExcessHistory(draft, service, history)),
  ];
  const deletedTasks = tasksToDelete.slice(0, limits.taskDeletionsPerCycleMax);
  for (const task of deletedTasks) draft.drop("task", task.id);
  if (removableTasks.length > 0) releaseReplicas(draft, service, cycle.now);
  if (service.removedAt !== undefined && !draft.has("task", "service", service.id)) {
    draft.drop("service", service.id);
    dropReplicas(draft, service);
  }
  return deletedTasks.length === tasksToDelete.length;
}

/**
 * Marks the tasks of removed nodes as orphaned. Normally, the Raft entry that removes a node also orphans its tasks.
 * This function handles the tasks that did not fit into that entry. Returns true if no such task was found.
 */
function orphanOnRemovedNodes(
  draft: Draft,
  tasks: readonly Task[],
  { budget, now, clusterIndex }: PlanContext,
): boolean {
  // Check the in-memory index first, so that the usual case does not read the node row.
  const isOnRemovedNode = ({ nodeId }: Task): boolean =>
    nodeId !== undefined && clusterIndex.fleet.get(nodeId) === undefined && draft.node(nodeId) === undefined;
  const tasksToOrphan = tasks.filter((task) => isAssigned(task) && !isTerminal(task) && isOnRemovedNode(task));
  for (const task of tasksToOrphan) if (budget.spend(task)) draft.put("task", markOrphaned(task, now));
  return tasksToOrphan.length === 0;
}

/** Deletes removed networks once no task or service has an address on them. */
export function reapNetworks(draft: Draft): void {
  for (const network of draft.find("network", "removed", "yes")) {
    const isInUse = draft.find("task", "network", network.id).some((task) => !isTerminal(task));
    if (!isInUse && !draft.has("service", "network", network.id)) draft.drop("network", network.id);
  }
}

/**
 * Orphans the tasks of a node that has been down for a day, because such a node is unlikely to report again. Returns
 * the time of the next check.
 */
export function orphanTasks(
  draft: Draft,
  nodeId: NodeId,
  { now, budget }: Pick<PlanContext, "now" | "budget">,
): Instant {
  const node = draft.node(nodeId);
  if (node?.status.state !== "down" || node.status.downSince === undefined) return never;
  if (!releaseStandaloneContainers(draft, node, { now, budget })) return now;
  const dueAt = getDeletionTime(draft.cluster(), node.status.downSince + times.orphanMs, node.status.downSince);
  if (dueAt > now) return dueAt;
  for (const task of draft.tasksOfNode(nodeId)) {
    if (!isAssigned(task) || isTerminal(task)) continue;
    if (!isOrphanedAfterTimeout(task, draft.service(task.serviceId))) continue;
    if (!budget.spend(task)) return now;
    const status = {
      ...task.status,
      state: "orphaned" as const,
      timestamp: now,
      message: "node was down for too long",
    };
    draft.put("task", { ...task, status });
  }
  return never;
}

function canBeDeleted(draft: Draft, task: Task): boolean {
  const isUnplaced = !isAssigned(task);
  return isUnplaced || isTerminal(task) || task.nodeId === undefined || draft.node(task.nodeId) === undefined;
}

function findExcessHistory(draft: Draft, service: Service, tasks: readonly Task[]): readonly Task[] {
  const retention = draft.cluster()?.spec.Orchestration.TaskHistoryRetentionLimit ?? 5;
  const attempts = getServingService(service).spec.TaskTemplate.RestartPolicy?.MaxAttempts ?? 0;
  const limit = attempts > 0 ? attempts + 1 : retention;
  if (limit < 0) return [];
  // A one-off task with a lease stays until its client has received the exit code. An abandoned task stays for as long
  // as its addresses are reserved.
  const stoppedTasks = tasks.filter(
    (task) => task.desiredState === "shutdown" && !holdsAddresses(task) && getRun(task)?.expiresAt === undefined,
  );
  if (stoppedTasks.length <= limit) return [];
  // Keep the task that runs the current release command. The update needs the task's result, and clients show the
  // task's log if the command failed.
  const { releaseTaskId } = service.updateStatus?.hold ?? service.updateStatus?.failedHold ?? {};
  const getTaskSlot = (task: Task) => getSlotKey(service, task);
  const filledSlots = new Set(tasks.filter(isDesiredAlive).map(getTaskSlot));
  return [...Map.groupBy(stoppedTasks, getTaskSlot)].flatMap(([slot, history]) => {
    const excessTasks = history.sort(compareByAge).slice(0, Math.max(0, history.length - limit));
    const requiredTask = findRequiredTask(service, history);
    // If the slot has no task that should be running, keep its last terminated task as evidence that the slot has
    // already run.
    const last = filledSlots.has(slot) ? undefined : history.at(-1);
    return excessTasks.filter((task) => task !== requiredTask && task !== last && task.id !== releaseTaskId);
  });
}

/**
 * Returns the terminated task that must stay in a slot's history because the reconciler depends on it. For a job, this
 * is the task that completed. During an update, this is the last task that the update created in the slot.
 */
function findRequiredTask(service: Service, history: readonly Task[]): Task | undefined {
  const { updateStatus, jobIteration } = service;
  if (jobIteration !== undefined) {
    return history.find((task) => task.jobIteration === jobIteration && task.status.state === "complete");
  }
  if (updateStatus === undefined || updateStatus.completedAt !== undefined) return undefined;
  return history.findLast((task) => isUpdateTask(task, service, updateStatus));
}
