import type { View } from "../../../model/cluster/view.ts";
import { getNodeName } from "../../../model/node/description.ts";
import type { Service } from "../../../model/service/service.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { isCommand } from "../../../model/task/role.ts";
import { isLive, isRunning, type Task } from "../../../model/task/task.ts";
import { getConstraints, satisfiesConstraints } from "../../../scheduler/constraint.ts";

/* A task keeps its last reported state when its node goes down, so reports about a stack must check the node too. */

function isDown(view: View, id: NodeId | undefined): id is NodeId {
  return id !== undefined && view.node(id)?.status.state === "down";
}

/** Returns the replicas and canary tasks that are known to run, and are not being stopped. */
export function listConfirmedTasks(view: View, { id }: Service): readonly Task[] {
  return [...view.tasksOfService(id)].filter(
    (task) => !isCommand(task) && isRunning(task) && task.away === undefined && !isDown(view, task.nodeId),
  );
}

/** Returns the names of the down nodes that have a task of the service, or that a pending task is waiting for. */
export function listDownNodes(view: View, { id }: Service): readonly string[] {
  const tasks = [...view.tasksOfService(id)].filter(isLive);
  const pending = tasks.findLast(({ nodeId, homeId }) => (nodeId ?? homeId) === undefined);
  const constraints = pending === undefined ? [] : getConstraints(pending.spec);
  const allowed =
    constraints.length === 0 ? [] : [...view.nodes()].filter((node) => satisfiesConstraints(constraints, node));
  const required = allowed.every(({ status }) => status.state === "down") ? allowed : [];
  const ids = [...tasks.map(({ nodeId, homeId }) => nodeId ?? homeId), ...required.map((node) => node.id)];
  return [...new Set(ids)].flatMap((nodeId) => (isDown(view, nodeId) ? [getNodeName(view, nodeId)] : [])).sort();
}
