import { getServiceSettings } from "../labels/settings.ts";
import { isExcludedFromTraffic, isReplica } from "../release/hold.ts";
import { isMember } from "../service/members.ts";
import { mountsData } from "../service/mount-kind.ts";
import type { Service } from "../service/service.ts";
import { hasDataMounts } from "../volume/data-mount.ts";
import {
  awaitsFirstPrimary,
  failsHealthRecheck,
  getTaskChecks,
  passesPrimaryCheck,
  withholdsTraffic,
} from "./checks.ts";
import { compareByAge, isAssigned, isDesiredAlive, isLive, mayBeRunning, type Task } from "./task.ts";
import { getTrafficRole, type TrafficRole, wasLastRunning } from "./traffic-role.ts";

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

/** Selects the tasks that receive a service's load-balanced traffic. */
export function selectBackends(service: Service, tasks: readonly Task[]): readonly Task[] {
  if (getServiceSettings(service.spec).checks.primary === undefined) return selectReadyTasks(service, tasks);
  const primary = findPrimary(tasks);
  return primary === undefined ? selectReadyTasks(service, listUncheckedTasks(service, tasks)) : [primary];
}

/**
 * A node is also down if only its skeind or its engine has failed, so unconfirmed tasks are better than no backend.
 * They are left out next to a ready task, because a frozen host accepts connections without serving them.
 */
function selectReadyTasks(service: Service, tasks: readonly Task[]): readonly Task[] {
  const ready = tasks.filter(isBackend);
  const candidates =
    ready.length > 0 ? ready : listUnreplacedTasks(tasks).filter((task) => !withholdsTraffic(task.status.checks));
  // One failed health check must not take the last tasks of a service offline.
  const healthy = candidates.filter((task) => !failsHealthRecheck(task));
  return healthy.length > 0 ? withoutStandbyTasks(service, healthy) : candidates;
}

/** An old task beside a healthy task of a later spec only stands by for a rollback, so that clients see one version. */
function withoutStandbyTasks({ specVersion }: Service, tasks: readonly Task[]): readonly Task[] {
  const isOld = (task: Task): boolean => isReplica(task) && task.specVersion !== specVersion;
  if (!tasks.some(isOld)) return tasks;
  const slots = Map.groupBy(
    tasks.filter((task) => isReplica(task) && task.status.closedPorts === undefined),
    getSlot,
  );
  const isReplacedBy = (task: Task, other: Task): boolean =>
    !isOld(other) || (other.specVersion !== task.specVersion && compareByAge(task, other) < 0);
  return tasks.filter((task) => !isOld(task) || !slots.get(getSlot(task))?.some((other) => isReplacedBy(task, other)));
}

/** Whether only the primary may receive the service's traffic, so that connections to the other tasks are reset. */
export function routesToPrimary(service: Service, tasks: readonly Task[]): boolean {
  if (getServiceSettings(service.spec).checks.primary === undefined) return false;
  return selectBackends(service, tasks).every(passesPrimaryCheck);
}

/** The tasks that got traffic before the `primary` check was added or changed serve until one task passes it. */
function listUncheckedTasks(service: Service, tasks: readonly Task[]): readonly Task[] {
  return tasks.filter(
    (task) => isLive(task) && (awaitsFirstPrimary(task) || getTaskChecks(service, task).primary === undefined),
  );
}

/**
 * Returns the task that receives the traffic of a service with a `primary` check.
 *
 * If several tasks pass, the task that has passed for the longest time keeps the traffic, because a former primary can
 * pass for a moment when it restarts or reconnects. A primary on a down node keeps the traffic until another task
 * passes, because an application does not fail over if only skeind has stopped.
 */
export function findPrimary(tasks: readonly Task[]): Task | undefined {
  const getPassingSince = ({ status }: Task): number => status.checks?.primary?.since ?? 0;
  const passing = tasks
    .filter(passesPrimaryCheck)
    .sort((left, right) => getPassingSince(left) - getPassingSince(right) || compareByAge(left, right));
  if (passing.some((task) => task.away === undefined && !isExcludedFromTraffic(task))) return passing.find(isBackend);
  const last = passing.sort((left, right) => (left.away ?? 0) - (right.away ?? 0)).at(-1);
  return last !== undefined && listUnreplacedTasks(tasks).includes(last) ? last : undefined;
}

/** Returns the tasks that have DNS records, but are not among the selected backends. */
export function listDnsOnlyTasks(service: Service, tasks: readonly Task[]): readonly Task[] {
  const backends = new Set(selectBackends(service, tasks));
  const { onLost, checks } = getServiceSettings(service.spec);
  // Clients address some replicas individually, such as the members of a database cluster.
  const keepsName = (task: Task): boolean =>
    onLost.kind !== "replace" || checks.primary !== undefined || hasDataMounts(task) || isMember(task.spec);
  // A former primary may take long to stop. Nodes reset its connections only if it is listed.
  const hasPrimary = checks.primary !== undefined && [...backends].some(passesPrimaryCheck);
  return [
    ...(hasPrimary ? tasks.filter(isStoppingCandidate) : []),
    ...tasks.filter((task) => namedRoles.includes(getTrafficRole(task))),
    ...listUnreplacedTasks(tasks).filter(keepsName),
  ].filter((task) => !backends.has(task));
}

/** Whether the task has a `primary` check, and is being stopped. */
export function isStoppingCandidate(task: Task): boolean {
  return task.status.checks?.primary !== undefined && task.away === undefined && getTrafficRole(task) === "draining";
}

const namedRoles: readonly TrafficRole[] = ["serving", "starting", "unready"];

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
