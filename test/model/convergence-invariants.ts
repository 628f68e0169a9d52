import { isFenced } from "../../manager/plan/reconcile/down-node.ts";
import { shouldRestart } from "../../manager/plan/reconcile/restart.ts";
import type { State } from "../../manager/store/state.ts";
import { getMinAvailable } from "../../model/labels/min-available.ts";
import { isStopped } from "../../model/labels/stopped.ts";
import { getServingService, isHeld, isReplica } from "../../model/release/hold.ts";
import { findActiveRun } from "../../model/service/job-run.ts";
import { getMode, type Service } from "../../model/service/service.ts";
import type { ServiceId } from "../../model/shared/id.ts";
import { isAvailable, isDesiredAlive, isLive, isSuccessor, isTerminal, type Task } from "../../model/task/task.ts";
import { parseConstraints, satisfiesConstraints } from "../../scheduler/constraint.ts";
import { matchesPlatform } from "../../scheduler/filter.ts";
import { slotName } from "./entry-invariants.ts";
import { assertInvariant } from "./invariant.ts";

/**
 * Checks the invariants of a converged cluster, in which all containers on reachable nodes are in their desired state.
 */
export function checkConverged(state: State): void {
  for (const task of state.tasks()) checkDesiredState(state, task);
  for (const service of [...state.services()].map(getServingService)) {
    const allTasks = [...state.tasksOfService(service.id)];
    const tasks = service.removedAt === undefined ? allTasks.filter(isReplica) : allTasks;
    // A first deploy has no replicas until its release command has succeeded.
    if (service.removedAt === undefined && isHeld(service) && service.previousSpec === undefined) continue;
    if (service.removedAt === undefined) {
      checkSlotsFilled(state, service, tasks);
      checkUpdateFinished(state, service, tasks);
      checkHistoryLimit(state, service, tasks);
    } else {
      assertInvariant(tasks.length > 0, `${service.spec.Name} was removed and has no tasks, but still exists`);
      assertInvariant(
        tasks.every((task) => isUnreachable(state, task)),
        `${service.spec.Name} was removed but still has reachable tasks`,
      );
    }
  }
}

function checkDesiredState(state: State, task: Task): void {
  const { id, desiredState, status } = task;
  if (isLive(task)) {
    if (task.status.error !== undefined) return; // The task is pending and reports why.
    if (isUnreachable(state, task) || isWaitingForFencedTask(state, task)) return;
    // The replacement task may still be waiting, because stopping the old task would take the service below its minimum
    // number of available tasks.
    if (isSuccessor(task) && isAtMinimum(state, task.serviceId)) return;
    assertInvariant(
      task.nodeId !== undefined && status.state === "running",
      `${id} is ${status.state}, but its desired state is ${desiredState}`,
    );
    assertInvariant(desiredState === "running", `${id} is running, but its desired state is ${desiredState}`);
    const node = task.nodeId === undefined ? undefined : state.node(task.nodeId);
    const constraints = parseConstraints(task.spec.Placement?.Constraints ?? []);
    const availability = node?.spec.Availability;
    const isFit = node !== undefined && (availability === "pause" || satisfiesConstraints(constraints, node));
    assertInvariant(
      (isFit && availability !== "drain") || mayStayOnIneligibleNode(state, task),
      `${id} is still running on an ineligible node`,
    );
    return;
  }
  assertInvariant(
    isTerminal(task) || isUnreachable(state, task),
    `${id} is ${status.state}, but its desired state is ${desiredState}`,
  );
  assertInvariant(
    desiredState !== "remove" || isUnreachable(state, task),
    `${id} is marked for removal but still exists`,
  );
}

/**
 * Whether a task may stay on an ineligible node. The task may stay if its replacement is pending or has failed, or if
 * too few other tasks are running.
 */
function mayStayOnIneligibleNode(state: State, task: Task): boolean {
  if (isAtMinimum(state, task.serviceId)) return true;
  const otherTasks = state
    .tasksOfService(task.serviceId)
    .filter((item) => item.slot === task.slot && item.id !== task.id && isDesiredAlive(item));
  return otherTasks.some((item) => isTerminal(item) || !isActive(state, item));
}

/** Whether the service is at or below its minimum number of available tasks, so that no task may be stopped. */
function isAtMinimum(state: State, serviceId: ServiceId): boolean {
  const service = state.service(serviceId);
  const needed = service === undefined ? 0 : getMinAvailable(service.spec);
  return needed > 0 && state.tasksOfService(serviceId).filter(isAvailable).length <= needed;
}

/**
 * Whether the task must wait for an earlier task in the same replica slot. In a service with skein.on-lost=fence, a
 * task waits if the earlier task may still be running on a node that is down.
 */
function isWaitingForFencedTask(state: State, task: Task): boolean {
  const service = state.service(task.serviceId);
  if (service === undefined || !isFenced(service)) return false;
  const siblings = state
    .tasksOfService(service.id)
    .filter((item) => slotName(service, item) === slotName(service, task));
  return task.desiredState === "ready" && siblings.some((item) => isUnreachable(state, item));
}

/** Whether the task's node is down. In that case, the task's real state is unknown. */
function isUnreachable(state: State, task: Task): boolean {
  return !isTerminal(task) && task.nodeId !== undefined && state.node(task.nodeId)?.status.state === "down";
}

/**
 * Checks that every replica slot has a task. A slot is exempt if its last task has terminated and must not be
 * restarted.
 */
function checkSlotsFilled(state: State, service: Service, tasks: readonly Task[]): void {
  // A scheduled job has no desired tasks between runs.
  if (isStopped(service.spec) || (service.runs !== undefined && findActiveRun(service.runs) === undefined)) return;
  const mode = getMode(service.spec.Mode);
  const isJob = mode.kind === "replicated-job" || mode.kind === "global-job";
  const current = tasks.filter((task) => !isJob || task.jobIteration === service.jobIteration);
  const slots = Map.groupBy(current, (task) => slotName(service, task));
  const filled = [...slots].filter(([, members]) => isSettled(members)).map(([slot]) => slot);
  const name = service.spec.Name;
  if (mode.kind === "replicated") {
    assertInvariant(filled.length === mode.replicas, `${name} has ${filled.length} of ${mode.replicas} slots filled`);
  } else if (mode.kind === "replicated-job") {
    const isWaiting = current.some((task) => isLive(task) && !isActive(state, task));
    assertInvariant(
      isWaiting || filled.length === mode.completions,
      `${name} has finished ${filled.length} of ${mode.completions} slots`,
    );
  } else {
    const empty = listEligibleNodes(state, service).filter((id) => !filled.includes(id));
    assertInvariant(empty.length === 0, `${name} has no task on ${empty.join(" ")}`);
  }
}

function isSettled(members: readonly Task[]): boolean {
  if (members.some(isDesiredAlive)) return true;
  if (members.some((task) => task.jobIteration !== undefined && task.status.state === "complete")) return true;
  const remaining = members.filter((task) => task.desiredState !== "remove").sort(byAge);
  const newest = remaining.at(-1);
  return newest !== undefined && !shouldRestart(newest, remaining);
}

function listEligibleNodes(state: State, service: Service): readonly string[] {
  const {
    spec: { TaskTemplate: spec },
  } = getServingService(service);
  const constraints = parseConstraints(spec.Placement?.Constraints ?? []);
  return [...state.nodes()]
    .filter((node) => node.status.state !== "down" && node.spec.Availability === "active")
    .filter((node) => satisfiesConstraints(constraints, node) && matchesPlatform(spec, node))
    .map(({ id }) => id);
}

/**
 * Checks that the service's update has finished, whether it succeeded or failed. An update is exempt if one of its
 * tasks cannot be scheduled.
 */
function checkUpdateFinished(state: State, service: Service, tasks: readonly Task[]): void {
  const { updateStatus: { state: step = "" } = {}, spec } = getServingService(service);
  const isOver = !["updating", "rollback_started", "paused", "rollback_paused"].includes(step);
  const left = tasks.find(
    (task) => isLive(task) && task.nodeId === undefined && task.specVersion !== service.specVersion,
  );
  // Scheduled jobs are exempt, because each run keeps the spec that it started with.
  const isKept = !isOver || service.runs !== undefined;
  assertInvariant(isKept || left === undefined, `${left?.id} of ${spec.Name} is still pending with an old spec`);
  if (tasks.some((task) => isLive(task) && !isActive(state, task))) return;
  if (isStopped(spec)) return;
  // Skip the check if the update cannot stop any more tasks. This happens when some tasks have exhausted their restart
  // attempts, which leaves the service at its minimum number of available tasks.
  if (isAtMinimum(state, service.id)) return;
  assertInvariant(step !== "updating" && step !== "rollback_started", `${spec.Name} is stuck in the state ${step}`);
  if (step.endsWith("paused")) return;
  const old = tasks.filter((task) => isLive(task) && task.specVersion !== service.specVersion);
  const desired = JSON.stringify(spec.TaskTemplate.ContainerSpec);
  for (const task of old) {
    const isPaused = task.nodeId !== undefined && state.node(task.nodeId)?.spec.Availability === "pause";
    const isSame = JSON.stringify(task.spec.ContainerSpec) === desired;
    assertInvariant(isSame || isPaused, `${task.id} of ${spec.Name} has an old spec`);
  }
}

/** Whether a task is on a reachable node and is not waiting for another task. */
function isActive(state: State, task: Task): boolean {
  return task.status.error === undefined && !isUnreachable(state, task) && !isWaitingForFencedTask(state, task);
}

function checkHistoryLimit(state: State, service: Service, tasks: readonly Task[]): void {
  const attempts = getServingService(service).spec.TaskTemplate.RestartPolicy?.MaxAttempts ?? 0;
  const limit = attempts > 0 ? attempts + 1 : (state.cluster()?.spec.Orchestration.TaskHistoryRetentionLimit ?? 5);
  const dead = tasks.filter((task) => task.desiredState === "shutdown" && isTerminal(task));
  for (const [slot, history] of Map.groupBy(dead, (task) => slotName(service, task))) {
    const isUpdating = service.updateStatus !== undefined && service.updateStatus.completedAt === undefined;
    const { jobIteration } = service;
    const isOfThisRun = (task: Task): boolean => jobIteration !== undefined && task.jobIteration === jobIteration;
    const isDone = history.some((task) => isOfThisRun(task) && task.status.state === "complete");
    const witness = Number(isUpdating || isDone);
    const isEmpty = !tasks.some((task) => isDesiredAlive(task) && slotName(service, task) === slot);
    assertInvariant(
      history.length <= Math.max(limit, Number(isEmpty)) + witness,
      `${service.spec.Name} slot ${slot} keeps ${history.length} terminated tasks`,
    );
  }
}

function byAge(left: Task, right: Task): number {
  return left.meta.createdAt - right.meta.createdAt || (left.id < right.id ? -1 : 1);
}
