import { buildIngressItems } from "../../../manager/assign/shared-items.ts";
import type { AppliedChange, State } from "../../../manager/store/state.ts";
import { getRequestedService, isReplica } from "../../../model/release/hold.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { failsReadyCheck, passesPrimaryCheck } from "../../../model/task/checks.ts";
import { isUpdateStep } from "../../../model/task/origin.ts";
import { isRunning, isSuccessor, type Task } from "../../../model/task/task.ts";
import { assertInvariant } from "../invariant.ts";
import { getGuardedSpec, isStoppedOnPurpose } from "../min-available-invariant.ts";

/** Checks the rules for members and for the `ready` and `primary` checks, without the planner's own predicates. */
export function checkMembers(state: State, changes: readonly AppliedChange[], reached?: Set<string>): void {
  for (const service of [...state.services()].map(getRequestedService)) {
    if (service.spec.Labels["skein.primary.tcp"] === undefined) continue;
    checkBackends(state, service, reached);
    for (const { change, before } of changes) {
      if (change.table !== "task" || change.row?.serviceId !== service.id || before === undefined) continue;
      // The cast is safe because this is a task change. The same entry may contain a report about the task.
      const wasReady = isReady({ ...change.row, desiredState: (before as Task).desiredState });
      if (wasReady && isStoppedOnPurpose(state, service, change.row)) checkStop(state, service, change.row, reached);
    }
  }
}

function isReady(task: Task): boolean {
  return isReachable(task) && !failsReadyCheck(task);
}

function isReachable(task: Task): boolean {
  return isRunning(task) && isReplica(task) && task.away === undefined;
}

function checkStop(state: State, service: ConfiguredService, task: Task, reached?: Set<string>): void {
  const { id, spec } = service;
  const tasks = state.tasksOfService(id);
  const ready = tasks.filter(isReady);
  const replicas = getGuardedSpec(state, service, task).Mode.Replicated?.Replicas ?? 1;
  if (replicas >= 3 && spec.Labels["skein.min-available"] === undefined) {
    assertInvariant(ready.length * 2 > replicas, `${task.id} was stopped with ${ready.length} of ${replicas} ready`);
    reached?.add("a member stops, and a majority remains");
  }
  const successor = tasks.find((other) => isSuccessor(other) && other.startAfterTask === task.id);
  const isStep = successor !== undefined && isUpdateStep(successor) && successor.meta.createdAt < task.meta.updatedAt;
  if (!isStep || !passesPrimaryCheck(task) || tasks.some((other) => other !== task && passesPrimaryCheck(other)))
    return;
  const old = ready.find((other) => other.spec.ContainerSpec.Image !== spec.TaskTemplate.ContainerSpec.Image);
  const isDrained = task.nodeId !== undefined && state.node(task.nodeId)?.spec.Availability === "drain";
  assertInvariant(old === undefined || isDrained, `the primary ${task.id} was updated before ${old?.id}`);
  reached?.add("the primary is updated last");
}

function checkBackends(state: State, service: ConfiguredService, reached?: Set<string>): void {
  const [port] = buildIngressItems(state, service);
  if (port === undefined) return;
  const backends = port.backends.flatMap(({ taskId }) => state.task(taskId) ?? []);
  const passing = state.tasksOfService(service.id).filter((task) => isReachable(task) && passesPrimaryCheck(task));
  assertInvariant(backends.length <= 1, `${service.spec.Name} has ${backends.length} backends`);
  assertInvariant(
    backends.every((task) => passesPrimaryCheck(task)),
    `${service.spec.Name} sends traffic to a task that is not a primary`,
  );
  assertInvariant(
    passing.length === 0 || backends.some((task) => passing.includes(task)),
    `the primary of ${service.spec.Name} gets no traffic`,
  );
  if (passing.length > 1) reached?.add("two tasks pass the primary check");
  if (backends.some(({ away }) => away !== undefined)) reached?.add("a primary on a down node keeps its traffic");
}
