import type { View } from "../../../model/cluster/view.ts";
import { compareStates, isAssigned, isSuccessor, isTerminal, type Task } from "../../../model/task/task.ts";
import { addressesPerNode } from "../../../scheduler/filter.ts";
import { demandOf, hostPortsOf, takesPart } from "../../../scheduler/load.ts";
import { isKeptOffBy, lacksAddressOn } from "../place/blocked.ts";
import { isUnkillable } from "./stopping.ts";

/*
 * Pull before stop: an update prepares a slot's new task (places it, pulls the image, makes the container) while the
 * old one runs. The new task, its successor, names the old one in its row.
 */

/**
 * Whether a running task may be asked to stop for its successor, because nothing more can be prepared while it runs.
 */
export function mayTakeOver(successor: Task, old: Task, view: View): boolean {
  if (old.status.state !== "running") return true; // The old task serves nobody.
  return compareStates(successor.status.state, "ready") >= 0 || lacksWhatItHolds(successor, old, view);
}

/**
 * Whether the successor waits for an address that the old task has: unlike other things, an address cannot be shared
 * even while one of the two only waits.
 */
function lacksWhatItHolds(successor: Task, old: Task, view: View): boolean {
  if (successor.status.error === undefined || isAssigned(successor)) return false;
  const networks = old.attachments.flatMap(({ networkId }) => view.network(networkId) ?? []);
  if (successor.status.state === "new") return networks.some((network) => lacksAddressOn(network, successor));
  if (old.nodeId === undefined || !isKeptOffBy("address", successor)) return false;
  const held = [...view.tasksOfNode(old.nodeId)].filter((task) => isAssigned(task) && !isTerminal(task));
  return held.length >= addressesPerNode;
}

/**
 * Whether a task that is to run before the old one stops finds no node because of the old one: a node has each
 * host-mode port once, and takes no more replicas than the service allows. Missing resources are no such reason,
 * because they may become free without the old task's end.
 */
export function isExcludedBy(old: Task, next: Task): boolean {
  if (next.desiredState !== "running" || next.status.state !== "pending" || old.status.state !== "running")
    return false;
  if (isKeptOffBy("maxReplicas", next)) return true;
  const held = hostPortsOf(old.ports);
  return isKeptOffBy("hostPort", next) && hostPortsOf(next.ports).some((port) => held.includes(port));
}

/** Whether the successor was given what the old task has on its node: it cannot start before the old task is gone. */
export function sharesWith(successor: Task, old: Task): boolean {
  if (!isSuccessor(successor) || successor.nodeId === undefined || successor.nodeId !== old.nodeId) return false;
  if (!isAssigned(successor) || !takesPart(old)) return false;
  const { nanoCpus, memoryBytes, generic, hostPorts } = demandOf(successor.spec, successor.ports);
  return nanoCpus > 0 || memoryBytes > 0 || generic.size > 0 || hostPorts.length > 0;
}

/**
 * Whether the successor was given what a task holds that nobody can end. Then it needs another node, if there is one.
 */
export function isBarred(successor: Task, view: View): boolean {
  const { startAfterTask, homeId } = successor;
  const old = startAfterTask === undefined || homeId !== undefined ? undefined : view.task(startAfterTask);
  return old !== undefined && isUnkillable(old) && sharesWith(successor, old);
}
