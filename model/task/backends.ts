import { getServiceSettings } from "../labels/settings.ts";
import { hasNodeVolumes } from "../labels/volume-affinity.ts";
import { isExcludedFromTraffic, isReplica } from "../release/hold.ts";
import { mountsData } from "../service/mount-kind.ts";
import type { Service } from "../service/service.ts";
import { isAssigned, isDesiredAlive, isLive, mayBeRunning, type Task } from "./task.ts";
import { getTrafficRole, wasLastRunning } from "./traffic-role.ts";

/** Whether the task is able to serve requests, even if only on a preview route. */
export function isReady(task: Task): boolean {
  return isBackend(task) || getTrafficRole(task) === "preview";
}

export function isBackend(task: Task): boolean {
  return getTrafficRole(task) === "serving";
}

export function isUnconfirmed(task: Task): boolean {
  return getTrafficRole(task) === "unconfirmed";
}

/**
 * Selects the tasks that receive a service's load-balanced traffic. A node is also down if only its skeind or its
 * engine has failed, so unconfirmed tasks are better than no backend. They are left out next to a ready task, because a
 * frozen host accepts connections without serving them.
 */
export function selectBackends(tasks: readonly Task[]): readonly Task[] {
  const ready = tasks.filter(isBackend);
  return ready.length > 0 ? ready : listUnreplacedTasks(tasks);
}

/** Returns the tasks that have DNS records, but are not among the selected backends. */
export function listDnsOnlyTasks(service: Service, tasks: readonly Task[]): readonly Task[] {
  return [...tasks.filter((task) => getTrafficRole(task) === "starting"), ...listUnconfirmedMembers(service, tasks)];
}

/** Clients address some replicas individually, such as the members of a database cluster. */
function listUnconfirmedMembers(service: Service, tasks: readonly Task[]): readonly Task[] {
  if (!tasks.some(isBackend)) return [];
  const waitsForNode = getServiceSettings(service.spec).onLost.kind !== "replace";
  return listUnreplacedTasks(tasks).filter(
    ({ spec }) => waitsForNode || hasNodeVolumes(spec) || spec.ContainerSpec.Hostname?.includes(".Task.Slot") === true,
  );
}

function listUnreplacedTasks(tasks: readonly Task[]): readonly Task[] {
  const unconfirmed = tasks.filter(isUnconfirmed);
  if (unconfirmed.length === 0) return [];
  const slots = Map.groupBy(tasks, getSlot);
  return unconfirmed.filter((task) => !slots.get(getSlot(task))?.some((other) => supersedes(other, task)));
}

/** Whether the task has a node, and mounts storage that an older task of its slot may be writing to. */
export function claimsStorage(task: Task): boolean {
  return isLive(task) && isAssigned(task) && mountsData(task.spec);
}

/** Clients must stop writing through the old task before its replacement opens the data. */
function supersedes(other: Task, task: Task): boolean {
  if (other.nodeId === task.nodeId || !isReplica(other)) return false;
  return isReady(other) || (other.meta.createdAt >= task.meta.createdAt && claimsStorage(other));
}

/**
 * Returns the task's claim to its host-mode ports, or undefined if the ports are closed. As in Docker, the ports open
 * with the container, because a health check may depend on incoming connections.
 */
export function getHostPortState(task: Task): "ready" | "starting" | undefined {
  if (isExcludedFromTraffic(task)) return undefined;
  if (wasLastRunning(task)) return "ready";
  return mayBeRunning(task) && isDesiredAlive(task) && task.spec.Runtime !== "attachment" ? "starting" : undefined;
}

function getSlot({ slot, nodeId }: Task): number | string | undefined {
  return slot > 0 ? slot : nodeId;
}
