import { type Instant, nanosPerMs, never } from "../../../base/clock.ts";
import { getMaximum, getMinimum, omit } from "../../../base/collections.ts";
import type { View } from "../../../model/cluster/view.ts";
import { listOperations } from "../../../model/operation/operation.ts";
import { findConflict, getBlocker } from "../../../model/operation/overlap.ts";
import { getProvenAt, getStableAt } from "../../../model/service/crash-loop.ts";
import { getMonitorMs } from "../../../model/service/monitor-period.ts";
import type { ConfiguredService, UpdateStatus } from "../../../model/service/service.ts";
import type { UpdateConfig } from "../../../model/service/spec.ts";
import { describeTaskFailure } from "../../../model/service/update-failure.ts";
import { isUnhealthyError } from "../../../model/shared/unhealthy.ts";
import { failsReadyCheck } from "../../../model/task/checks.ts";
import { describeClosedPorts } from "../../../model/task/closed-ports.ts";
import { isUpdateStep } from "../../../model/task/origin.ts";
import {
  compareStates,
  exitedOnItsOwn,
  getUpSince,
  isAssigned,
  isAvailable,
  isLive,
  isSuccessor,
  isUp,
  type Task,
  type TaskRestart,
} from "../../../model/task/task.ts";
import type { Slot } from "../index/slot.ts";
import { type Action, mergeResults, noActions, type ReconcileResult, setDesiredStates } from "./action.ts";
import { getNextRestart } from "./backoff.ts";
import { isTooLateToRollBack, listUnreachableTasks, needsUpdateStatus, type UnreachableTask } from "./closed-ports.ts";
import type { DisruptionBudget } from "./disruption-budget.ts";
import { findKeptReplica, getOverlapEnd } from "./last-replica.ts";
import { findLateCrash } from "./late-crash.ts";
import { isCompletedOneShot, isOneShotRun } from "./one-shot.ts";
import { isOutdated } from "./outdated.ts";
import { buildSuccessor, hasRunningState, stopReplacedTasks } from "./replaced-tasks.ts";
import { getRoomWait } from "./room.ts";
import { wasRetried } from "./start-retry.ts";
import { findReadyDeadline } from "./unready.ts";
import { getOwnUpdateConfig, getUpdateConfig } from "./update-config.ts";
import { createRepairClock, findPrimarySlot, hasOtherOldTasks, isReachable, sortForUpdate } from "./update-order.ts";
import { isUpdateTask } from "./update-tasks.ts";

export interface UpdateInput {
  readonly service: ConfiguredService;
  /** All of the service's replica slots, except for slots that are being removed by scaling down. */
  readonly slots: readonly Slot[];
  /** The slots that need no other action. */
  readonly steady: readonly Slot[];
  /** The slots whose task is about to leave its node. The replacement gets the new spec. */
  readonly leaving?: readonly Slot[];
  /** The number of empty slots that are being filled now. */
  readonly vacant: number;
  readonly view: View;
  readonly now: Instant;
  readonly disruptionBudget: DisruptionBudget;
}

/**
 * Performs one step of a rolling update. The update survives a leader change, because its progress is not kept in
 * memory. Each call derives the progress from the cluster state. It checks which slots still have outdated tasks, and
 * the state of the tasks that the update created.
 */
export function updateSlots(input: UpdateInput): ReconcileResult {
  const { service, steady, leaving: movingSlots = [] } = input;
  const overlapEnd = getOverlapEnd(input, getOwnUpdateConfig(service));
  const isOverlapping = overlapEnd > input.now;
  // Only slots with several tasks can have both an old task to stop and a new task to take over.
  const slotsWithMultipleTasks = isOverlapping ? [] : steady.filter(({ wanted }) => wanted.length > 1);
  const primary = findPrimarySlot(input.slots);
  const roomWaits = new Map(slotsWithMultipleTasks.map((slot) => [slot, getRoomWait(slot, input)]));
  const handovers = new Map(
    [...roomWaits].map(([slot, until]) => [
      slot,
      (slot === primary ? postponePrimary(slot, input) : undefined) ??
        stopReplacedTasks(slot, input, until > input.now),
    ]),
  );
  const wakeAt = getMinimum([overlapEnd, ...roomWaits.values()].filter((at) => at > input.now));
  const stopped = { actions: [...handovers.values()].flat(), wakeAt };
  const state = service.updateStatus?.state;
  if (state === "paused" || state === "rollback_paused") return stopped;
  const crashed = findLateCrash(input.slots, input);
  if (crashed !== undefined && service.updateStatus !== undefined) {
    const status = omit(service.updateStatus, ["completedAt"]);
    return { actions: [handleFailure(input, status, getUpdateConfig(input, status), crashed)], wakeAt: never };
  }
  const dirty = sortForUpdate(
    steady.filter((slot) => needsUpdate(slot, input)),
    primary,
    input,
  );
  const unreachable = listUnreachableTasks(input.slots, service, input.view);
  const running =
    state === "updating" ||
    state === "rollback_started" ||
    unreachable.some((task) => needsUpdateStatus(task, service));
  if (!running && dirty.length === 0 && !movingSlots.some((slot) => needsUpdate(slot, input))) return stopped;
  const operations = dirty.length === 0 ? [] : listOperations(input.view, service);
  const mustWait = ({ number: slot }: Slot): boolean =>
    getBlocker(findConflict(input.view, operations, { kind: "update", slot })) !== undefined;
  const free = dirty.filter((slot) => (handovers.get(slot) ?? []).length === 0 && !mustWait(slot));
  return mergeResults([stopped, advanceUpdate(input, { dirty, free, primary }, unreachable)]);
}

/**
 * `dirty` lists the slots that still have to be updated. `free` is the subset of `dirty` in which no old task is being
 * stopped in this pass, and which no other operation is using.
 */
function advanceUpdate(
  input: UpdateInput,
  {
    dirty,
    free,
    primary,
  }: { readonly dirty: readonly Slot[]; readonly free: readonly Slot[]; readonly primary: Slot | undefined },
  unreachable: readonly UnreachableTask[],
): ReconcileResult {
  const { service, slots, now } = input;
  const currentStatus = service.updateStatus?.completedAt === undefined ? service.updateStatus : undefined;
  const [waiting] = dirty.length === 0 ? unreachable : [];
  const message = waiting === undefined ? updateInProgress : describeClosedPorts(waiting.closed);
  const status = currentStatus ?? { state: "updating", startedAt: now, message };
  const config = getUpdateConfig(input, status);
  const created = slots.flatMap((slot) => getNewestUpdateTask(slot, input, status));
  const kept = findKeptReplica(input, config, { dirty, free });
  const failure = findFailure(config, input, { dirty, status, keepsReplica: kept !== undefined });
  if (failure !== undefined) return { actions: [handleFailure(input, status, config, failure)], wakeAt: never };
  // Such a task keeps running and would block the update forever, so no failure action or ratio tolerates it.
  const overdue = unreachable.find(({ closed }) => closed.isOverdue === true);
  if (overdue !== undefined) {
    const action = isTooLateToRollBack(service, status.startedAt) ? { FailureAction: "pause" as const } : config;
    const cause = describeClosedPorts(overdue.closed);
    return { actions: [handleFailure(input, status, action, overdue.task, cause)], wakeAt: never };
  }
  const replicas = slots.flatMap(({ wanted }) => wanted);
  const deadline = findReadyDeadline(input.view, { ...service, updateStatus: status }, created, replicas);
  if (deadline !== undefined && deadline.at <= now)
    return { actions: [handleFailure(input, status, config, deadline.task, deadline.cause)], wakeAt: never };

  const busyTasks = created.filter((task) => getBusyUntil(task, config) > now);
  const limit = (config.Parallelism ?? 1) === 0 ? never : (config.Parallelism ?? 1) - countRestartingSlots(input);
  // Replace replicas that are already down first. Otherwise the update could stop the last replica that still serves.
  const { down = [], up = [] } = Object.groupBy(free, (slot) => (isDown(slot) ? "down" : "up"));
  // The slots after the kept replica have pending tasks, which must not overtake it and use up the parallelism. The same
  // goes for the slots after the primary, which waits for all other steps, whatever the parallelism.
  const mustPrimaryWait = primary !== undefined && (busyTasks.some(isReachable) || hasOtherOldTasks(primary, input));
  const end = up.findIndex((slot) => slot === kept?.slot || (slot === primary && mustPrimaryWait));
  const repairs = down.map((slot) => buildUpdateStep(slot, config, input));
  const replacements = up.slice(0, end < 0 ? undefined : end).map((slot) => buildUpdateStep(slot, config, input));
  const repairTimes = busyTasks.map(createRepairClock(input, getMonitorMs(config))).filter((at) => at > now);
  const startedRepairs = selectSteps(repairs, limit - repairTimes.length, input.disruptionBudget);
  const startedSteps = [
    ...startedRepairs,
    ...selectSteps(replacements, limit - busyTasks.length - startedRepairs.length, input.disruptionBudget),
  ];
  const statusActions: readonly Action[] = currentStatus === undefined ? [{ kind: "updateStatus", status }] : [];
  const steps = [
    { actions: statusActions, wakeAt: Math.min(kept?.until ?? never, deadline?.at ?? never) },
    ...startedSteps,
    ...[...repairs, ...replacements].filter((step) => step.actions.length === 0),
    { actions: [], wakeAt: repairs.length === 0 ? never : getMinimum(repairTimes) },
    ...busyTasks.map((task) => ({ actions: [], wakeAt: getBusyUntil(task, config) })),
  ];
  return mergeResults(
    dirty.length + unreachable.length > 0 ? steps : [...steps, completeUpdate(input, status, created, config)],
  );
}

/**
 * Counts the slots whose outdated task has exited and is being replaced in this pass, as at the start of an automatic
 * rollback. The replacements are steps of the update (see `markAsUpdateStep`), but are not in the cluster state yet.
 */
function countRestartingSlots(input: UpdateInput): number {
  const { slots, steady, leaving = [] } = input;
  const exited = slots.filter(({ wanted }) => wanted.length > 0 && wanted.every(exitedOnItsOwn));
  if (exited.length === 0) return 0;
  const notRestarting = new Set([...steady, ...leaving]);
  return exited.filter((slot) => !notRestarting.has(slot) && needsUpdate(slot, input)).length;
}

/** Whether the slot has no ready task. A pending task is excluded, because its slot could block the update forever. */
function isDown(slot: Slot): boolean {
  return getActiveTasks(slot).every((task) => isAssigned(task) && !isUp(task));
}

/** Selects as many steps as the parallelism allows, skipping steps that would exceed the disruption budget. */
function selectSteps(
  steps: readonly ReconcileResult[],
  remainingParallelism: number,
  disruptionBudget: DisruptionBudget,
): readonly ReconcileResult[] {
  const candidateSteps: ReconcileResult[] = [];
  for (const step of steps) {
    const stopped = step.actions.flatMap((action) => (action.kind === "want" ? [action.task] : []));
    if (candidateSteps.length < remainingParallelism && step.actions.length > 0 && disruptionBudget.take(stopped))
      candidateSteps.push(step);
  }
  return candidateSteps;
}

/** Withdraws the prepared successor of a task that has become the primary since the update selected its slot. */
function postponePrimary(slot: Slot, input: UpdateInput): readonly Action[] | undefined {
  const successors = slot.wanted.filter((task) => isSuccessor(task) && isUpdateStep(task));
  return successors.length > 0 && hasOtherOldTasks(slot, input) ? setDesiredStates(successors, "remove") : undefined;
}

function needsUpdate(slot: Slot, { service, view }: UpdateInput): boolean {
  const evaluations = slot.wanted.length > 0 ? slot.wanted : slot.tasks.slice(-1);
  return evaluations.length > 0 && evaluations.every((task) => isOutdated(task, service, view));
}

/** Returns the update step for one slot. If the slot must wait before retrying, the result has only a `wakeAt`. */
function buildUpdateStep(slot: Slot, config: UpdateConfig, { service, now }: UpdateInput): ReconcileResult {
  const successor = buildSuccessor(slot);
  const live = slot.wanted.filter(isLive);
  const activeTasks = getActiveTasks(slot);
  // The new task of an update that this update has superseded may still turn out to be broken.
  const isProven = (task: Task): boolean => getProvenAt(task, slot.tasks, config) <= now;
  const keep = [hasRunningState, isUp, isProven].flatMap((is) => activeTasks.filter(is)).at(-1) ?? activeTasks.at(-1);
  if (keep === undefined) return { actions: [{ ...successor, desired: "running" }], wakeAt: never };
  const isStartFirst = config.Order === "start-first";
  if (!isStartFirst && keep.status.state !== "running") {
    const startAfterTask = (keep.desiredState === "ready" ? keep.startAfterTask : undefined) ?? keep.id;
    const next = { ...successor, startAfterTask };
    return { actions: [next, ...setDesiredStates(live, "shutdown")], wakeAt: never };
  }
  const { retryAt, restart } = getRetry(slot, keep, service);
  if (retryAt > now) return { actions: [], wakeAt: retryAt };
  // The task of a superseded update keeps its traffic, because its dependents may already need its version.
  // So does a task on a down node that nothing has replaced yet, because only skeind may have stopped.
  const serves = (task: Task): boolean => isUp(task) && !failsReadyCheck(task);
  const serving = isStartFirst ? (activeTasks.findLast(serves) ?? live.findLast(serves)) : undefined;
  const isKept = (task: Task): boolean =>
    task === keep || (task === serving && (task.specVersion !== keep.specVersion || !isUp(keep)));
  // Stop an old task that has no node. Such a task serves no traffic, and could be scheduled onto the node that its
  // successor needs.
  const obsoleteTasks = live.filter((task) => !isKept(task) || !isAssigned(task));
  const count = restart === undefined ? {} : { restart };
  // Stop-first: the successor is prepared while the old task runs, and only then is the old task stopped.
  const next = isStartFirst
    ? ({ ...successor, desired: "running", ...count } as const)
    : { ...successor, startAfterTask: keep.id, ...count };
  return { actions: [...setDesiredStates(obsoleteTasks, "shutdown"), next], wakeAt: never };
}

/**
 * Returns the time at which to create the next successor. The restart delay applies if the previous successor failed
 * before it replaced the running task.
 */
function getRetry(
  slot: Slot,
  keep: Task,
  service: ConfiguredService,
): { readonly retryAt: Instant; readonly restart?: TaskRestart } {
  const newest = slot.tasks.at(-1);
  if (newest === undefined || newest === keep || !isUpdateStep(newest) || !exitedOnItsOwn(newest))
    return immediateRetry;
  // The spec has changed since the failure and may work now, so no delay applies.
  if (newest.specVersion !== service.specVersion) return immediateRetry;
  const { delayMs, restart } = getNextRestart(newest, service);
  return { retryAt: newest.status.timestamp + delayMs, ...(restart === undefined ? {} : { restart }) };
}

const immediateRetry = { retryAt: 0 };

/**
 * Returns the task that represents this slot in the update. This is the newest task that the update created. If that
 * task was moved to another node, its replacement is returned instead.
 */
function getNewestUpdateTask(slot: Slot, { service }: UpdateInput, status: UpdateStatus): readonly Task[] {
  const created = slot.tasks.findLast((task) => isUpdateTask(task, service, status));
  if (created === undefined) return [];
  const activeTasks = getActiveTasks(slot);
  if (activeTasks.includes(created) || exitedOnItsOwn(created)) return [created];
  const since = Math.min(status.startedAt, created.meta.createdAt);
  const current = slot.tasks.filter((task) => task.specVersion === service.specVersion && task.meta.createdAt >= since);
  return [current.findLast((task) => activeTasks.includes(task)) ?? created];
}

/** Returns the slot's live tasks. Tasks on down nodes (`away`) are included only if the slot has no other live task. */
function getActiveTasks(slot: Slot): readonly Task[] {
  const live = slot.wanted.filter(isLive);
  const activeTasks = live.filter((task) => task.away === undefined);
  return activeTasks.length > 0 ? activeTasks : live;
}

/**
 * Returns the time until which an updated slot counts toward `Parallelism`. This time is `Delay` after the slot's task
 * has become ready or has terminated.
 */
function getBusyUntil(task: Task, config: UpdateConfig): Instant {
  if (isStarting(task)) return isLive(task) ? never : 0;
  return getUpSince(task) + (config.Delay ?? 0) / nanosPerMs;
}

function isStarting(task: Task): boolean {
  return compareStates(task.status.state, "running") < 0 || (failsReadyCheck(task) && task.away === undefined);
}

/**
 * Returns the failed task to report if `MaxFailureRatio` is exceeded. The ratio compares the number of failed slots
 * with the number of slots that the update has changed or will change.
 */
function findFailure(
  config: UpdateConfig,
  { slots, service }: UpdateInput,
  {
    dirty,
    status,
    keepsReplica,
  }: { readonly dirty: readonly Slot[]; readonly status: UpdateStatus; readonly keepsReplica: boolean },
): Task | undefined {
  if (config.FailureAction === "continue") return undefined;
  const slotAttempts = slots.map((slot) => ({
    slot,
    made: slot.tasks.filter((task) => isUpdateTask(task, service, status)),
  }));
  // Tools such as swarm-cronjob rerun a one-shot service by updating it. During a rerun, do not treat a completed task
  // as a failure, because that would pause the update before the other slots have run. Pausing is meant to protect
  // running tasks, and a rerun has none.
  const isRerun = dirty.length > 0 && !dirty.some(({ wanted }) => wanted.some(isLive));
  const failures = slotAttempts.flatMap(({ slot, made: created }) => {
    // A slot is treated as failed until a later task in that slot has reached the running state.
    const newest = created.findLast(
      (task) => (exitedOnItsOwn(task) && !wasRetried(task, created)) || task.status.runningAt !== undefined,
    );
    if (isRerun && newest?.status.state === "complete") return [];
    if (newest === undefined || isCompletedOneShot(newest, slot.tasks, service)) return [];
    return failedWithinMonitorPeriod(newest, config) ? [newest] : [];
  });
  const left = new Set(dirty);
  const count = slotAttempts.filter(({ slot, made: created }) => created.length > 0 || left.has(slot)).length;
  // Every other slot has failed, so the kept replica would wait forever.
  if (keepsReplica && failures.length === count - 1) return failures.at(-1);
  return failures.length / Math.max(1, count) > (config.MaxFailureRatio ?? 0) ? failures.at(-1) : undefined;
}

function failedWithinMonitorPeriod(task: Task, config: UpdateConfig): boolean {
  if (!exitedOnItsOwn(task) || task.status.isInterrupted === true) return false;
  const { runningAt, timestamp, error, isMonitored } = task.status;
  // The engine needs several intervals to declare a task unhealthy, and the update waits while the check fails.
  if (isUnhealthyError(error)) return true;
  return runningAt === undefined || isMonitored === true || timestamp - runningAt <= getMonitorMs(config);
}

function handleFailure(
  { service, slots }: UpdateInput,
  status: UpdateStatus,
  config: UpdateConfig,
  task: Task,
  unreadyCause?: string,
): Action {
  const failure = unreadyCause === undefined ? describeTaskFailure(task) : { cause: unreadyCause, taskId: task.id };
  const cause =
    unreadyCause === undefined
      ? `due to failure or early termination of task ${task.id}`
      : `because task ${task.id} is not ready: ${failure.cause}`;
  const slotTasks = slots.find(({ tasks }) => tasks.includes(task))?.tasks ?? [];
  const isExempt = service.spec.UpdateConfig?.FailureAction === undefined && isOneShotRun(task, slotTasks, service);
  const wantsRollback = config.FailureAction === "rollback" && !isExempt;
  const isRollingBack = status.state === "rollback_started";
  const message = `${wantsRollback && isRollingBack ? "rollback" : "update"} paused ${cause}`;
  const state = isRollingBack ? "rollback_paused" : "paused";
  const pausedStatus: UpdateStatus = { ...status, state, message, failure };
  if (wantsRollback && !isRollingBack && service.previousSpec !== undefined) {
    return { kind: "rollBack", message: `${rolledBack} ${cause}`, paused: pausedStatus };
  }
  return { kind: "updateStatus", status: pausedStatus };
}

/** Completes the update once all slots are running the new spec and the monitor period of the last slot has elapsed. */
function completeUpdate(
  input: UpdateInput,
  status: UpdateStatus,
  created: readonly Task[],
  config: UpdateConfig,
): ReconcileResult {
  const { slots, steady, vacant, service, view, now } = input;
  // Some slots have actions in this pass, so the planner will run again immediately.
  if (vacant > 0 || steady.length < slots.length) return noActions;
  const live = slots.flatMap(getActiveTasks);
  const hasOutdatedTasks = live.some((task) => isOutdated(task, service, view));
  const hasStartingTasks = live.some(
    (task) => (task.meta.createdAt >= status.startedAt || isUpdateTask(task, service, status)) && isStarting(task),
  );
  // An unconfirmed task on a down node need not be awaited if another node has confirmed the spec.
  const unconfirmed = live.filter((task) => task.status.isMonitored === true);
  const isAwaited = (task: Task): boolean => task.away === undefined || unconfirmed.length === live.length;
  if (hasOutdatedTasks || hasStartingTasks || unconfirmed.some(isAwaited)) return noActions;
  const dueAt = getMaximum([
    0,
    ...created.map((task) => getUpSince(task) + getMonitorMs(config)),
    // A resumed update must not complete between two crashes of the crash loop that paused it.
    ...slots.flatMap(({ wanted, tasks }) =>
      wanted
        .filter((task) => isAvailable(task) && isUpdateTask(task, service, status))
        .map((task) => getStableAt(task, tasks, config)),
    ),
  ]);
  if (dueAt > now) return { actions: [], wakeAt: dueAt };
  const rollback = status.state === "rollback_started";
  const done: UpdateStatus = {
    ...status,
    state: rollback ? "rollback_completed" : "completed",
    completedAt: now,
    message: rollback ? `rollback completed${getRollbackReason(status)}` : "update completed",
  };
  return { actions: [{ kind: "updateStatus", status: done }], wakeAt: never };
}

/**
 * Returns the reason for the rollback, so that the "rollback completed" message can repeat the reason. Clients may
 * never see the original message, because a rollback can finish instantly. This happens, for example, if a new task
 * could not be prepared. The prefix `rolledBack` must not change, because it is stored.
 */
function getRollbackReason({ message }: UpdateStatus): string {
  return message.startsWith(rolledBack) ? `: ${message}` : "";
}

export const updateInProgress = "update in progress";
export const rolledBack = "update rolled back";
