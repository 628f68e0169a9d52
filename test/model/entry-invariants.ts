import { isLaterState } from "../../manager/plan/reconcile/action.ts";
import { isFenced } from "../../manager/plan/reconcile/down-node.ts";
import { isOutdated } from "../../manager/plan/reconcile/outdated.ts";
import type { TestLeader } from "../../manager/plan/scenario/leader.ts";
import { countTasks } from "../../manager/problems/task-counts.ts";
import type { AppliedChange, State } from "../../manager/store/state.ts";
import { getMinAvailable } from "../../model/labels/min-available.ts";
import { isStopped } from "../../model/labels/stopped.ts";
import { getUpdateOrder, startsReplacementFirst } from "../../model/labels/update-order.ts";
import { getConditions } from "../../model/node/condition.ts";
import { isImmediateDrain } from "../../model/node/node.ts";
import { getRequestedService, getServingService, isHeld, isReplica } from "../../model/release/hold.ts";
import { findActiveRun } from "../../model/service/job-run.ts";
import { getMode, type Service } from "../../model/service/service.ts";
import { times } from "../../model/shared/limit.ts";
import { isUpdateStep } from "../../model/task/origin.ts";
import { isCommand } from "../../model/task/role.ts";
import {
  compareByAge,
  compareStates,
  isAvailable,
  isDesiredAlive,
  isLive,
  isRunning,
  isSuccessor,
  isTerminal,
  type Task,
} from "../../model/task/task.ts";
import { isWithdrawn } from "../../model/task/withdrawal.ts";
import { movesVolumesOnDrain } from "../../model/volume/move-labels.ts";
import { isMoveActive } from "../../model/volume/switch.ts";
import { parseConstraints, satisfiesConstraints } from "../../scheduler/constraint.ts";
import { matchesPlatform } from "../../scheduler/filter.ts";
import { countGenericResources, getName } from "../../scheduler/generic-resources.ts";
import { getDemand, getHostPorts, Load } from "../../scheduler/load.ts";
import { isLeftOnHungNode } from "./faults/fault-invariants.ts";
import { assertDistinct, assertInvariant } from "./invariant.ts";

/** Checks the invariants that must hold after every Raft entry. */
export function checkEntry(world: TestLeader, changes: readonly AppliedChange[]): void {
  for (const { change, before } of changes) {
    if (change.table !== "task" || change.row === undefined) continue;
    const old = before as Task | undefined; // The cast is safe because this is a task change.
    if (old !== undefined) checkStateAdvances(old, change.row);
    if (old === undefined || old.desiredState === "ready") checkStartTime(world, change.row);
    if (old !== undefined && isDesiredAlive(old) && !isDesiredAlive(change.row))
      checkSuccessorPrepared(world, change.row);
    if (isPlaced(change.row) && (old === undefined || !isPlaced(old))) checkPlacement(world.state, change.row);
  }
  checkUniqueAllocations(world.state);
  for (const service of world.state.services())
    if (service.removedAt === undefined) checkTaskCounts(world.state, service);
  for (const task of world.state.tasks()) checkNodeAllowed(world.state, task);
}

function checkStateAdvances(old: Task, task: Task): void {
  const [from, to] = [old.status.state, task.status.state];
  assertInvariant(compareStates(to, from) >= 0, `${task.id} went back from ${from} to ${to}`);
  assertInvariant(
    !isLaterState(task.desiredState, old.desiredState),
    `the desired state of ${task.id} went back to ${task.desiredState}`,
  );
  // A task that waits for its volume follows the data.
  const isWaiting = old.homeId !== undefined && compareStates(from, "assigned") < 0;
  assertInvariant(old.nodeId === undefined || isWaiting || old.nodeId === task.nodeId, `${task.id} changed its node`);
}

/** Checks that a replacement task starts only after its restart delay has passed and the previous task has stopped. */
function checkStartTime({ state, now }: TestLeader, task: Task): void {
  if (task.desiredState !== "running" && task.desiredState !== "complete") return;
  assertInvariant((task.startAfter ?? 0) <= now, `${task.id} did not wait for its delay`);
  const before = task.startAfterTask === undefined ? undefined : state.task(task.startAfterTask);
  if (before === undefined || isTerminal(before) || before.nodeId === undefined) return;
  const service = state.service(task.serviceId);
  // In a service with skein.on-lost=fence, a task does not have to wait for a previous task that never ran.
  if (before.neverStarted === true && service !== undefined && isFenced(service)) return;
  const node = state.node(before.nodeId);
  const isLost = node === undefined || node.status.state === "down" || isLeftOnHungNode(state, before);
  const isUnkillable = !isDesiredAlive(before) && before.status.error !== undefined;
  const isForgotten = !isDesiredAlive(before) && (before.stoppingSince ?? now) + times.orphanMs < now;
  assertInvariant(isLost || isUnkillable || isForgotten, `${task.id} did not wait for ${before.id}`);
}

/**
 * Checks that an update does not stop a running task too early. The replacement task must either be ready to start, or
 * be unable to get an address.
 */
function checkSuccessorPrepared({ state }: TestLeader, old: Task): void {
  const service = state.service(old.serviceId);
  const node = old.nodeId === undefined ? undefined : state.node(old.nodeId);
  if (service === undefined || service.removedAt !== undefined || isStopped(service.spec)) return;
  if (old.status.state !== "running" || node?.status.state !== "ready" || node.spec.Availability !== "active") return;
  if (!satisfiesConstraints(parseConstraints(old.spec.Placement?.Constraints ?? []), node) || old.crowded === true)
    return;
  if (isWithdrawn(old)) return;
  const successors = [...state.tasksOfService(service.id)].filter(
    (task) => isSuccessor(task) && isUpdateStep(task) && task.startAfterTask === old.id && isLive(task),
  );
  for (const { id, status } of successors) {
    const hasNoAddress = status.state === "new" && status.error !== undefined;
    assertInvariant(
      hasNoAddress || compareStates(status.state, "ready") >= 0,
      `${old.id} was stopped before ${id} was prepared`,
    );
  }
}

function isPlaced(task: Task): boolean {
  return task.nodeId !== undefined && compareStates(task.status.state, "assigned") >= 0 && !isTerminal(task);
}

function checkPlacement(state: State, task: Task): void {
  const node = task.nodeId === undefined ? undefined : state.node(task.nodeId);
  assertInvariant(node !== undefined, `${task.id} was placed on an unknown node`);
  if (node === undefined) return;
  const { Placement = {} } = task.spec;
  assertInvariant(
    node.status.state === "ready" && (node.spec.Availability === "active" || awaitsMove(state, task)),
    `${task.id} was placed on an unavailable node`,
  );
  assertInvariant(
    satisfiesConstraints(parseConstraints(Placement.Constraints ?? []), node),
    `${task.id} violates its constraints`,
  );
  assertInvariant(matchesPlatform(task.spec, node), `${task.id} was placed on an unsupported platform`);
  const load = new Load();
  for (const other of state.tasksOfNode(node.id)) if (isPlaced(other)) load.add(other);
  for (const other of state.tasksOfNode(node.id)) {
    const predecessor = findColocatedPredecessor(state, other);
    if (predecessor !== undefined) load.pair(predecessor, other, 1);
  }
  const demand = getDemand(task.spec, []);
  const { nanoCpus = 0, genericResources = [] } = node.description ?? {};
  assertInvariant(demand.nanoCpus === 0 || load.nanoCpus <= nanoCpus, `${node.id} has no CPU left for ${task.id}`);
  const offered = countGenericResources(genericResources);
  for (const kind of demand.generic.keys()) {
    assertInvariant(
      (load.generic.get(kind) ?? 0) <= (offered.get(kind) ?? 0),
      `${node.id} has no ${kind} left for ${task.id}`,
    );
  }
  // Ignore tasks with a different spec. They may have a different MaxReplicas limit, and may have been placed later in
  // the same planning cycle.
  const isSibling = (other: Task) => other.serviceId === task.serviceId && other.specVersion === task.specVersion;
  // A replacement that waits for a task on the same node never runs next to that task.
  const siblings = state
    .tasksOfNode(node.id)
    .filter((other) => isSibling(other) && isLive(other))
    .filter((other, _, live) => !(isSuccessor(other) && live.some(({ id }) => id === other.startAfterTask)));
  const max = Placement.MaxReplicas ?? 0;
  assertInvariant(max === 0 || siblings.length <= max, `${node.id} has more than ${max} tasks of ${task.serviceName}`);
}

/**
 * Returns the previous task that `task` is waiting for, if both are on the same node. The two tasks then share their
 * host ports and reserved resources.
 */
function findColocatedPredecessor(state: State, task: Task): Task | undefined {
  const predecessor = isPlaced(task) && isSuccessor(task) ? state.task(task.startAfterTask) : undefined;
  return predecessor !== undefined && predecessor.nodeId === task.nodeId && isPlaced(predecessor)
    ? predecessor
    : undefined;
}

function checkUniqueAllocations(state: State): void {
  const living = [...state.tasks()].filter((task) => !isTerminal(task));
  const services = [...state.services()];
  assertDistinct(
    [
      ...living.flatMap((task) => task.attachments.map(({ networkId, address }) => `${networkId} ${address}`)),
      ...services.flatMap(({ endpoint }) => endpoint.virtualIps.map((ip) => `${ip.networkId} ${ip.address}`)),
    ],
    "address",
  );
  assertDistinct(
    living.flatMap((task) => task.gatewayAddress ?? []),
    "mesh address",
  );
  const placed = living.filter((task) => isPlaced(task) && task.neverStarted !== true);
  assertDistinct(
    placed.flatMap((task) => {
      const shared = getHostPorts(findColocatedPredecessor(state, task)?.ports ?? []);
      return getHostPorts(task.ports).flatMap((port) => (shared.includes(port) ? [] : [`${task.nodeId} ${port}`]));
    }),
    "host port",
  );
  assertDistinct(
    placed.flatMap((task) => {
      const shared = getNames(findColocatedPredecessor(state, task));
      return getNames(task).flatMap((name) => (shared.includes(name) ? [] : [`${task.nodeId} ${name}`]));
    }),
    "resource",
  );
  const published = services
    .filter((service) => service.removedAt === undefined)
    .flatMap(({ endpoint }) => endpoint.ports);
  assertDistinct(
    published.filter((port) => port.PublishMode === "ingress").map((port) => `${port.Protocol}/${port.PublishedPort}`),
    "published port",
  );
}

function getNames(task: Task | undefined): readonly string[] {
  return (task?.genericResources ?? []).flatMap((item) => getName(item) ?? []);
}

function checkTaskCounts(state: State, service: Service): void {
  const allTasks = [...state.tasksOfService(service.id)];
  assertInvariant(
    !isStopped(service.spec) || !allTasks.some((task) => isLive(task) && task.role.kind !== "run"),
    `${service.spec.Name} is stopped and has live tasks`,
  );
  const tasks = allTasks.filter(isReplica);
  const mode = getMode(getServingService(service).spec.Mode);
  if (mode.kind === "replicated-job" || mode.kind === "global-job") {
    checkJobLimits(service, tasks);
    return;
  }
  const slots = Map.groupBy(tasks.filter(isLive), (task) => slotName(service, task));
  if (mode.kind === "replicated") {
    assertInvariant(slots.size <= mode.replicas, `${service.spec.Name} has ${slots.size} of ${mode.replicas} slots`);
  }
  // Allow extra tasks while the service is at or below its minimum number of available tasks, because the planner does
  // not stop extra tasks in that state.
  const needed = getMinAvailable(service.spec);
  const isAtMinimum = needed > 0 && tasks.filter(isAvailable).length <= needed;
  for (const [slot, all] of slots) {
    const live = all.filter((task) => task.away === undefined);
    // The last old replica stays until a new task has passed the monitor period, even if a further update has started.
    const keepsLastReplica =
      new Set(live.map(({ specVersion }) => specVersion)).size === 3 &&
      live.toSorted(compareByAge).slice(0, 1).some(isRunning);
    const more = isAtMinimum ? 2 : countExtraTasks(live) + Number(keepsLastReplica);
    const current = live.filter((task) => !isOutdated(task, getServingService(service), state)).length;
    const running = live.filter(({ desiredState }) => desiredState !== "ready").length;
    const moved =
      live.filter((task) => replacesLiveTask(state, task, live)).length || Number(relievesNode(state, live));
    assertInvariant(live.length <= 2 + moved + more, `${service.spec.Name} slot ${slot} has ${live.length} live tasks`);
    // A held update leaves the unfinished replacements of the previous update as they are, whatever its own order.
    const previous = isHeld(service) ? getRequestedService(service).previousSpec : undefined;
    const orders = [updateOrder(service), previous && getUpdateOrder(previous, previous.UpdateConfig)];
    const isHandedOver = current > 0 && !orders.includes("start-first") && !isAtMinimum;
    const most = (isHandedOver ? 1 : 2) + moved + more;
    assertInvariant(
      running <= most,
      `${service.spec.Name} slot ${slot} has ${running} tasks with the desired state running`,
    );
    assertInvariant(
      current <= 1 + moved + more,
      `${service.spec.Name} slot ${slot} has ${current} live tasks with the same spec`,
    );
  }
}

/**
 * Whether `task` replaces one of the `live` tasks, either directly or through a chain of replacements. Also returns
 * true if a task in that chain has been deleted, because the chain can then no longer be followed.
 */
function replacesLiveTask(state: State, task: Task, live: readonly Task[]): boolean {
  if (task.replaces === undefined) return false;
  const previous = state.task(task.replaces.taskId);
  return previous === undefined || live.includes(previous) || replacesLiveTask(state, previous, live);
}

/** A task that was created for another reason also serves as the successor of a task on a drained or faulty node. */
function relievesNode(state: State, live: readonly Task[]): boolean {
  const mustLeave = (task: Task): boolean => {
    const node = task.nodeId === undefined ? undefined : state.node(task.nodeId);
    return (
      isRunning(task) && (node?.spec.Availability === "drain" || (node !== undefined && getConditions(node).length > 0))
    );
  };
  return live.some(mustLeave) && live.some((task) => !isAvailable(task));
}

/**
 * Returns how many extra tasks a replica slot may have. When a failed node comes back, the slot has both the original
 * task and its replacement until one of the two is running.
 */
function countExtraTasks(live: readonly Task[]): number {
  return live.some((task) => task.status.state === "running") ? 0 : 2;
}

function checkJobLimits(service: Service, tasks: readonly Task[]): void {
  const mode = getMode(service.spec.Mode);
  const name = service.spec.Name;
  const current = tasks.filter((task) => task.jobIteration === service.jobIteration);
  const atWork = current.filter(isLive);
  const { CompletedTasks } = countTasks(service, tasks);
  for (const [slot, live] of Map.groupBy(atWork, (task) => slotName(service, task))) {
    const here = live.filter((task) => task.away === undefined);
    assertInvariant(here.length <= 1 + countExtraTasks(here), `${name} slot ${slot} has ${here.length} live tasks`);
  }
  if (mode.kind === "replicated-job") {
    const places = new Set(atWork.map((task) => slotName(service, task))).size;
    assertInvariant(places <= mode.concurrent, `${name} has ${places} active slots, but allows ${mode.concurrent}`);
    assertInvariant(
      CompletedTasks <= mode.completions,
      `${name} has ${CompletedTasks} of ${mode.completions} completions`,
    );
  }
  const places = new Set(current.map((task) => slotName(service, task))).size;
  assertInvariant(CompletedTasks <= places, `${name} has ${CompletedTasks} completions in ${places} slots`);
}

function updateOrder(service: Service): string {
  const { spec, updateStatus } = getServingService(service);
  const isBack = updateStatus?.state === "rollback_started" || updateStatus?.state === "rollback_paused";
  return getUpdateOrder(spec, isBack ? spec.RollbackConfig : spec.UpdateConfig);
}

/** Returns the name of a task's replica slot: the slot number, or the node ID for a global service. */
export function slotName(service: Service, task: Task): string {
  const { kind } = getMode(service.spec.Mode);
  return kind === "global" || kind === "global-job" ? `${task.nodeId}` : `${task.slot}`;
}

/** The move from a faulty node is start-first, and until it ends, the slot also keeps a task that has returned. */
function awaitsEvacuation(state: State, { serviceId, slot, away }: Task): boolean {
  const isSuccessorInSlot = (other: Task): boolean =>
    other.slot === slot && other.replaces?.reason === "evacuation" && isLive(other);
  return away !== undefined && state.tasksOfService(serviceId).some(isSuccessorInSlot);
}

/** Checks that no live task is on a node where it is not allowed. */
function checkNodeAllowed(state: State, task: Task): void {
  if (!isLive(task) || task.nodeId === undefined) return;
  const node = state.node(task.nodeId);
  assertInvariant(node !== undefined, `${task.id} is live on a removed node`);
  const service = state.service(task.serviceId);
  const isDown = node?.status.state === "down";
  const isKnown = task.away !== undefined || compareStates(task.status.state, "assigned") < 0;
  // A job that gets a schedule is not reconciled until its first run, which replaces the earlier tasks.
  const isBetweenRuns = service?.runs !== undefined && findActiveRun(service.runs) === undefined;
  assertInvariant(
    !isDown || isKnown || isBetweenRuns || task.desiredState === "ready" || isCommand(task),
    `${task.id} is not marked away even though its node is down`,
  );
  // If a task is waiting for the node that has its volume, the task has not been placed on that node yet.
  const isWaiting = task.homeId !== undefined && compareStates(task.status.state, "assigned") < 0;
  const isDrained = node?.spec.Availability === "drain";
  const mayLinger =
    service !== undefined &&
    node !== undefined &&
    (mayStayOnDrainedNode(service, task) || awaitsEvacuation(state, task)) &&
    !isImmediateDrain(node);
  assertInvariant(
    isDown || isWaiting || !isDrained || mayLinger || awaitsMove(state, task) || isCommand(task),
    `${task.id} is live on the drained node ${task.nodeId}`,
  );
}

/** Whether the task may use a drained node until its volumes have been moved. */
function awaitsMove(state: State, { serviceId, slot }: Task): boolean {
  const service = state.service(serviceId);
  if (service === undefined) return false;
  return movesVolumesOnDrain(service.spec) || isMoveActive(state.replica(serviceId, slot)?.switch);
}

/**
 * Whether a task may temporarily keep running on a drained node. It may do so until its replacement is running, or
 * until enough other tasks are running.
 */
function mayStayOnDrainedNode(service: Service, task: Task): boolean {
  const { spec } = getServingService(service);
  return (startsReplacementFirst(spec) || getMinAvailable(spec) > 0) && task.status.state === "running";
}
