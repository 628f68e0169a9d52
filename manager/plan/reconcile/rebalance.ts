import { type Instant, nanosPerMs, never } from "../../../base/clock.ts";
import { minOf } from "../../../base/extremes.ts";
import type { ServiceId, TaskId } from "../../../base/id.ts";
import { times } from "../../../base/limit.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { getNetworkRequirements } from "../../../model/network/requirements.ts";
import { getRebalanceBlocker, type Move, type RebalanceStatus } from "../../../model/service/rebalance.ts";
import type { Service } from "../../../model/service/service.ts";
import { exitedOnItsOwn, isAssigned, isLive, type Task } from "../../../model/task/task.ts";
import { vetoOf } from "../../../scheduler/filter.ts";
import { activeFilters, askOf, type Group } from "../../../scheduler/place.ts";
import { rebalance } from "../../../scheduler/rebalance.ts";
import { ClusterIndex } from "../index/cluster-index.ts";
import { neighboursOf } from "../index/neighbours.ts";
import { type Action, nothing, type Verdict, wantAll } from "./action.ts";
import { isHeld } from "./away.ts";
import { taskSpecOf } from "./outdated.ts";

interface Scene {
  readonly view: View;
  readonly clusterIndex: ClusterIndex;
  readonly now: Instant;
}

/**
 * Rebalances a service that is otherwise converged. Tasks are moved start-first, with the service's update parallelism.
 * The service row records only that a rebalance is running. The remaining moves are recomputed every time, so a
 * rebalance survives a leader change.
 */
export function reconcileRebalance(service: Service, scene: Scene): Verdict {
  const { rebalance: status, spec } = service;
  if (service.removedAt !== undefined) return nothing;
  if (status?.state === "running") return proceed(service, status, scene);
  if (!getServiceSettings(spec).isRebalancedAlone || getRebalanceBlocker(service) !== undefined) return nothing;
  if (!isUneven(service, scene)) return nothing;
  const restsUntil = (status?.endedAt ?? 0) + times.rebalanceRestMs;
  if (restsUntil > scene.now) return { actions: [], wakeAt: restsUntil };
  const tasks = [...scene.view.tasksOfService(service.id)].filter(isLive);
  const isCalm = tasks.every((task) => task.status.state === "running" || task.away !== undefined);
  if (!isCalm) return nothing;
  // Other services' tasks block the moves, and their removal triggers no event here, so check again later.
  if (movesOf(service, tasks, scene).length === 0) return { actions: [], wakeAt: scene.now + times.rebalanceRestMs };
  const begun: RebalanceStatus = { state: "running", startedAt: scene.now, message: "moving tasks", auto: true };
  return { actions: [{ kind: "rebalance", status: begun }], wakeAt: never };
}

/** Returns the moves that a rebalance of the service would make now. */
export function movesNow(view: View, service: Service, now: Instant): readonly Move[] {
  if (getRebalanceBlocker(service) !== undefined) return [];
  const tasks = placed(view, service.id);
  return movesOf(service, heirs(tasks), { view, clusterIndex: new ClusterIndex(view), now });
}

function proceed(service: Service, status: RebalanceStatus, scene: Scene): Verdict {
  const { view, now } = scene;
  const reason = getRebalanceBlocker(service);
  const stopped = (why: string, actions?: readonly Action[]): Verdict =>
    ended({ ...status, state: "stopped", endedAt: now, message: `stopped: ${why}` }, actions);
  if (reason !== undefined) return stopped(`the service ${reason}`);
  const made = [...view.tasksOfService(service.id)].filter((task) => isMadeBy(task, status));
  const failed = made.find(exitedOnItsOwn);
  if (failed !== undefined) return stopped(`task ${failed.id} failed on node ${failed.nodeId}`);
  const stranded = made.filter((task) => isUnplaced(task) && task.status.error !== undefined);
  const [first] = stranded;
  if (first !== undefined) return stopped(first.status.error ?? "", wantAll(stranded, "shutdown"));
  const away = made.filter((task) => isGivenUp(task, service, scene));
  if (away.length > 0) return { actions: wantAll(away, "shutdown"), wakeAt: never };
  const tasks = placed(view, service.id);
  const moves = movesOf(service, heirs(tasks), scene);
  const { Parallelism = 1, Delay = 0 } = service.spec.UpdateConfig ?? {};
  const busy = made.flatMap((task) => busyUntil(task, Delay / nanosPerMs, view)).filter((until) => until > now);
  const moved = made.filter((task) => task.status.runningAt !== undefined).length;
  if (busy.length === 0 && moves.length === 0) {
    const message = `moved ${moved} ${moved === 1 ? "task" : "tasks"}`;
    return ended({ ...status, state: "completed", endedAt: now, message });
  }
  const room = Parallelism === 0 ? moves.length : Math.max(0, Parallelism - busy.length);
  // New tasks are placed later in this cycle, so check shortly afterwards whether they got a node.
  const lookAt = made.some(isUnplaced) ? now + times.rebalanceLookMs : never;
  return { actions: moves.slice(0, room).map(start), wakeAt: minOf([lookAt, ...busy]) };
}

function start({ task, to }: Move): Action {
  return { kind: "start", slot: task.slot, nodeId: to, desired: "running", replaces: task.id };
}

function ended(status: RebalanceStatus, actions: readonly Action[] = []): Verdict {
  return { actions: [...actions, { kind: "rebalance", status }], wakeAt: never };
}

function isMadeBy(task: Task, { startedAt }: RebalanceStatus): boolean {
  const isMove = task.replaces !== undefined && task.evacuates !== true;
  return isMove && task.meta.createdAt >= startedAt && task.desiredState !== "remove";
}

/** Whether the new task's node has been down for too long while the task that it replaces is still live. */
function isGivenUp(task: Task, service: Service, { view, now }: Scene): boolean {
  const old = task.replaces === undefined ? undefined : view.task(task.replaces);
  const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
  if (!isLive(task) || old === undefined || !isLive(old) || node === undefined) return false;
  return !isHeld(service, node, now);
}

function isUnplaced(task: Task): boolean {
  return isLive(task) && !isAssigned(task);
}

/**
 * A move counts towards `Parallelism` until the old task is stopped, and for `Delay` after the new task starts running.
 */
function busyUntil(task: Task, delayMs: number, view: View): readonly Instant[] {
  if (!isLive(task)) return [];
  const old = task.replaces === undefined ? undefined : view.task(task.replaces);
  if (task.status.runningAt === undefined) return old !== undefined && isLive(old) ? [never] : [];
  return [task.status.runningAt + delayMs];
}

function placed(view: View, id: ServiceId): readonly Task[] {
  return [...view.tasksOfService(id)].filter((task) => isLive(task) && task.nodeId !== undefined);
}

/** Returns the tasks that are not being replaced. */
function heirs(tasks: readonly Task[]): readonly Task[] {
  const given = new Set<TaskId>(tasks.flatMap(({ replaces }) => replaces ?? []));
  return tasks.filter(({ id }) => !given.has(id));
}

function movesOf(service: Service, tasks: readonly Task[], scene: Scene): readonly Move[] {
  const { view, clusterIndex, now } = scene;
  const { specVersion, id } = service;
  const failures = clusterIndex.serviceLoad(view, id).recentFailures(specVersion, now);
  return rebalance({ group: groupOf(service, scene), tasks, hosts: clusterIndex.fleet.all(), failures });
}

/**
 * Whether any node has at least two more tasks than an eligible node. A smaller imbalance does not justify an
 * unrequested restart.
 */
function isUneven(service: Service, scene: Scene): boolean {
  const { view, clusterIndex } = scene;
  const serviceLoad = clusterIndex.serviceLoad(view, service.id);
  const most = Math.max(0, ...[...serviceLoad.nodes()].map((node) => serviceLoad.stayingOn(node)));
  if (most < 2) return false;
  const ask = askOf(groupOf(service, scene), serviceLoad);
  const lasting = activeFilters(ask).filter((filter) => !filter.dependsOnLoad);
  for (const host of clusterIndex.fleet.all()) {
    if (most - serviceLoad.stayingOn(host.node.id) >= 2 && vetoOf(lasting, ask, host) === undefined) return true;
  }
  return false;
}

function groupOf(service: Service, { view, clusterIndex }: Scene): Group {
  const group = {
    spec: taskSpecOf(service),
    specVersion: service.specVersion,
    ports: service.endpoint.ports,
    networkNeeds: getNetworkRequirements(taskSpecOf(service), view, service.endpoint.ports),
  };
  const neighbours = neighboursOf(service, clusterIndex.around(view));
  return neighbours === undefined ? group : { ...group, neighbours };
}
