import type { Instant } from "../../base/clock.ts";
import { omit } from "../../base/collections.ts";
import type { Node } from "../../model/node/node.ts";
import { isNodeFault } from "../../model/task/start-failure.ts";
import { isAvailable, type Task } from "../../model/task/task.ts";
import type { Draft } from "../store/draft.ts";
import type { PlanErrors } from "./fault/plan-errors.ts";

const maxErrorLength = 256;

/**
 * Maintains `Node.startFailure`, which is the evidence for the condition `starts-fail`. A failed start is evidence only
 * if its error points to the node, the same spec runs on another node, and the node has started no task since.
 */
export function trackStartFailures(draft: Draft, now: Instant, errors: PlanErrors): void {
  for (const change of draft.changes()) {
    if (change.table !== "task" || change.row === undefined) continue;
    const task = change.row;
    try {
      const isRunning = task.status.state === "running";
      if (!isRunning && !isNodeFault(task)) continue;
      if (task.status.state === draft.before("task", task.id)?.status.state) continue;
      if (isRunning) recordStart(draft, task, now);
      else recordFailure(draft, task, now);
    } catch (error) {
      errors.add("service", task.serviceId, error);
    }
  }
}

function recordStart(draft: Draft, task: Task, now: Instant): void {
  const node = getNode(draft, task);
  if (node?.startFailure !== undefined && hasStartedSince(task, now)) draft.put("node", omit(node, ["startFailure"]));
  // Until now, the spec could have been the cause of the earlier attempts' failures.
  for (const nodeId of task.restart?.failedOn ?? []) {
    const failed = draft.tasksOfNode(nodeId).findLast((other) => hasSameSpec(other, task) && isNodeFault(other));
    if (failed !== undefined) recordFailure(draft, failed, now);
  }
}

function recordFailure(draft: Draft, failed: Task, now: Instant): void {
  const node = getNode(draft, failed);
  if (node === undefined || node.startFailure?.at === now) return;
  const { timestamp, error = "" } = failed.status;
  if (draft.tasksOfNode(node.id).some((task) => hasStartedSince(task, timestamp))) return;
  const runsElsewhere = draft
    .tasksOfService(failed.serviceId)
    .some((task) => isAvailable(task) && task.nodeId !== node.id && hasSameSpec(task, failed));
  if (runsElsewhere) draft.put("node", { ...node, startFailure: { at: now, error: error.slice(0, maxErrorLength) } });
}

/** The task of a standalone container is `running` even before the container exists. */
function hasStartedSince({ spec, status }: Task, time: Instant): boolean {
  return (status.runningAt ?? 0) >= time && spec.Runtime !== "attachment";
}

function hasSameSpec(left: Task, right: Task): boolean {
  return left.serviceId === right.serviceId && left.specVersion === right.specVersion;
}

function getNode(draft: Draft, { nodeId }: Task): Node | undefined {
  return nodeId === undefined ? undefined : draft.node(nodeId);
}
