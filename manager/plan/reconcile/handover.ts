import type { View } from "../../../model/cluster/view.ts";
import {
  compareStates,
  type FilterName,
  isAssigned,
  isSuccessor,
  isTerminal,
  type Task,
} from "../../../model/task/task.ts";
import { addressesPerNode } from "../../../scheduler/filter.ts";
import { getDemand, getHostPorts, holdsResources } from "../../../scheduler/load.ts";
import { isRejectedBy, lacksAddressOn } from "../place/blocked-reason.ts";
import { isUnkillable } from "./stopping.ts";

/*
 * An update pulls the new image before it stops the old task. While the old task is still running, the slot's new task
 * is prepared: it is scheduled, its image is pulled, and its container is created. The new task refers to the old task
 * in `startAfterTask`.
 */

/**
 * Whether the old task may be stopped now. This is true if its successor is ready, or if the successor cannot make
 * progress while the old task runs.
 */
export function canStopPredecessor(successor: Task, old: Task, view: View): boolean {
  if (old.status.state !== "running") return true; // An old task that is not running serves no traffic, so it can stop at once.
  return compareStates(successor.status.state, "ready") >= 0 || needsPredecessorAddress(successor, old, view);
}

/**
 * Whether the successor is waiting for an address that the old task holds. Unlike other resources, an address cannot be
 * shared with a waiting successor.
 */
function needsPredecessorAddress(successor: Task, old: Task, view: View): boolean {
  if (successor.status.error === undefined || isAssigned(successor)) return false;
  const networks = old.attachments.flatMap(({ networkId }) => view.network(networkId) ?? []);
  if (successor.status.state === "new") return networks.some((network) => lacksAddressOn(network, successor));
  if (old.nodeId === undefined || !isRejectedBy("address", successor)) return false;
  const getAssignedTasks = [...view.tasksOfNode(old.nodeId)].filter((task) => isAssigned(task) && !isTerminal(task));
  return getAssignedTasks.length >= addressesPerNode;
}

/**
 * Whether the old task prevents the new task from being scheduled in a start-first update. The cause can be a host-mode
 * port conflict or the per-node replica limit. Insufficient resources are ignored, because resources may become free
 * without stopping the old task.
 */
export function blocksSchedulingOf(old: Task, next: Task): boolean {
  if (next.desiredState !== "running" || next.status.state !== "pending" || old.status.state !== "running")
    return false;
  if (isRejectedBy("maxReplicas", next)) return true;
  const getAssignedTasks = getHostPorts(old.ports);
  return isRejectedBy("hostPort", next) && getHostPorts(next.ports).some((port) => getAssignedTasks.includes(port));
}

/** Whether a task that should run alongside its predecessor waits for something that the predecessor could release. */
export function lacksRoom(task: Task): boolean {
  const { blocked } = task.status;
  if (task.desiredState !== "running" || isAssigned(task) || blocked === undefined) return false;
  return blocked.kind === "networkFull" || blocked.filters.some((filter) => roomFilters.includes(filter));
}

const roomFilters: readonly FilterName[] = ["resources", "hostPort", "maxReplicas", "address", "apart"];

/**
 * Whether the successor inherits the old task's resources on its node, and so cannot start until the old task is gone.
 */
export function inheritsResourcesFrom(successor: Task, old: Task): boolean {
  if (!isSuccessor(successor) || successor.nodeId === undefined || successor.nodeId !== old.nodeId) return false;
  if (!isAssigned(successor) || !holdsResources(old)) return false;
  const { nanoCpus, memoryBytes, generic, hostPorts } = getDemand(successor.spec, successor.ports);
  return nanoCpus > 0 || memoryBytes > 0 || generic.size > 0 || hostPorts.length > 0;
}

/**
 * Whether the successor is waiting for the resources of an old task that the node failed to kill. In that case, the
 * successor should move to another node if possible.
 */
export function isBlockedByUnkillableTask(successor: Task, view: View): boolean {
  const { startAfterTask, homeId } = successor;
  const old = startAfterTask === undefined || homeId !== undefined ? undefined : view.task(startAfterTask);
  return old !== undefined && isUnkillable(old) && inheritsResourcesFrom(successor, old);
}
