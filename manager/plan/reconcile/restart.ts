import { type Instant, nanosPerMs, never } from "../../../base/clock.ts";
import { getMaximum, omit } from "../../../base/collections.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { isWithinHostRecovery } from "../../../model/task/host-recovery.ts";
import { isUpdateStep, toUpdateOrigin } from "../../../model/task/origin.ts";
import { failedOnFullDisk, isAssigned, isAttempt, isLive, isTerminal, type Task } from "../../../model/task/task.ts";
import { getSlotKey, type Slot } from "../index/slot.ts";
import { isPinnedByVolumes } from "../place/volume-affinity.ts";
import { mergeResults, noActions, type ReconcileResult, type StartAction, setDesiredStates } from "./action.ts";
import { getNextRestart, getRestartAfterMove } from "./backoff.ts";
import {
  findSurplusTasks,
  findUnneededReplacements,
  getPossibleWriters,
  getReplacementTime,
  isFenced,
  isNodeRetained,
  markUnreachableTasks,
} from "./down-node.ts";
import { inheritsResourcesFrom, isBlockedByUnkillableTask } from "./handover.ts";
import {
  evaluateSlot,
  isDisplaced,
  type ReconcileContext,
  type ReplacementReason,
  type TaskEvaluation,
} from "./loss.ts";
import { isOutdated } from "./outdated.ts";
import { getStartRetry } from "./start-retry.ts";
import { getPresumedStopTime, isStopping, waitsForAllTasks } from "./stopping.ts";

/**
 * Repairs a replica slot. Stops the tasks that have terminated or must leave their node, and starts a replacement if
 * the restart policy allows it.
 */
export function repairSlot(
  slot: Slot,
  context: ReconcileContext,
  evaluations = evaluateSlot(slot, context),
): ReconcileResult {
  const { service, disruptionBudget } = context;
  const lost = evaluations.filter(({ loss }) => loss !== undefined);
  // A task on a down node (`away`) keeps its desired state. If the task is still running when its node returns, the
  // task is kept and its replacement is stopped.
  const [ended, staying] = [evaluations.filter(mustStop), evaluations.filter((candidate) => !mustStop(candidate))];
  const unreachableActions = markUnreachableTasks(staying);
  const isUpToDate = (task: Task): boolean => !isOutdated(task, service, context.view);
  const stayingTasks = staying.map(({ task }) => task);
  // Do not stop other tasks in the pass that marks a task as `away`.
  const surplus =
    unreachableActions.length > 0
      ? []
      : [...new Set([...findSurplusTasks(stayingTasks, isUpToDate), ...findUnneededReplacements(staying)])].filter(
          (task) => disruptionBudget.take([task]),
        );
  const actions = [
    ...unreachableActions,
    ...setDesiredStates([...ended.map(({ task }) => task), ...surplus], "shutdown"),
  ];
  const wakeAt = Math.min(never, ...evaluations.map((candidate) => getRecheckTime(candidate, context)));
  const newest = lost.at(-1);
  const retry = newest && retryOnOtherNode(slot, newest, context);
  if (retry !== undefined) return { actions: [retry, ...actions], wakeAt };
  // The old task of a start-first update cannot stand in for a new task on a down node, or the update would never end.
  const isLostStep = newest?.loss === "away" && isUpdating(service) && isUpToDate(newest.task);
  const hasLiveTask = evaluations.some(({ task, loss }) => loss === undefined && (!isLostStep || isUpToDate(task)));
  // If a node returns and its global task no longer exists, do not restart the task here. `reconcileGlobal` treats the
  // slot as vacant and creates a new task.
  const isVacant = slot.nodeId !== undefined && newest?.loss === "gone";
  if (newest === undefined || hasLiveTask || isVacant || !shouldRestart(newest.task, slot.tasks))
    return { actions, wakeAt };
  const retryAt = getRetryTime(newest);
  if (retryAt > context.now) {
    const remaining = actions.filter((action) => action.kind !== "want" || action.task !== newest.task);
    return { actions: remaining, wakeAt: Math.min(wakeAt, retryAt) };
  }
  const start = buildReplacement(slot, newest.task, newest.loss ?? "ended", context);
  const isOverlapping = lost.length < evaluations.length;
  const step = isOverlapping
    ? { ...start, origin: toUpdateOrigin(start) }
    : markAsUpdateStep(start, newest.task, service);
  return { actions: [step, ...actions], wakeAt };
}

/**
 * Builds the next attempt of a task that failed to start, if another node can run it. The new task takes over the failed
 * task's role in an update.
 */
function retryOnOtherNode(slot: Slot, evaluation: TaskEvaluation, context: ReconcileContext): StartAction | undefined {
  const { service, now } = context;
  const { task, loss } = evaluation;
  if (loss !== "ended" || slot.nodeId !== undefined || getRetryTime(evaluation) > now) return undefined;
  const isStep = isUpdateStep(task) && isUpdating(service);
  const liveTasks = slot.wanted.filter((other) => isLive(other) && other.away === undefined);
  const isAllowed =
    liveTasks.length === 0
      ? shouldRestart(task, slot.tasks)
      : isStep && liveTasks.every(({ specVersion }) => specVersion !== task.specVersion);
  const restart = isAllowed ? getStartRetry(task, slot.tasks, context) : undefined;
  if (restart === undefined) return undefined;
  const replacement = buildReplacement(slot, task, loss, context);
  const start: StartAction = { ...replacement, restart, ...(isStep && { origin: toUpdateOrigin(replacement) }) };
  // The old task is still there, so this is not a restart.
  if (liveTasks.length > 0)
    return { ...omit(start, ["startAfter"]), desired: task.desiredState === "ready" ? "ready" : "running" };
  // Limited attempts keep their delay. A brief fault of all nodes would otherwise use them up at once.
  return (task.spec.RestartPolicy?.MaxAttempts ?? 0) > 0 ? start : { ...start, startAfter: now };
}

/**
 * Returns the retry time for a slot whose task failed during preparation, for example because the image does not exist.
 * The retry waits until the time at which the failed task would have started. Without this delay, new tasks would be
 * prepared immediately and would pull from the registry in a tight loop.
 */
export function getRetryTime({ task, loss }: TaskEvaluation): Instant {
  return loss === "ended" && task.desiredState === "ready" ? (task.startAfter ?? 0) : 0;
}

function mustStop({ loss }: TaskEvaluation): boolean {
  return loss !== undefined && loss !== "away";
}

/**
 * Marks a replacement task as a step of the running update or rollback if the replaced task had an older spec, or
 * had not passed the monitor period. The update then monitors the replacement for failures.
 */
export function markAsUpdateStep(start: StartAction, previous: Task, service: ConfiguredService): StartAction {
  return isUpdating(service) && (previous.specVersion !== service.specVersion || previous.status.isMonitored === true)
    ? { ...start, origin: toUpdateOrigin(start) }
    : start;
}

export function isUpdating({ updateStatus }: ConfiguredService): boolean {
  return updateStatus?.state === "updating" || updateStatus?.state === "rollback_started";
}

/** Returns the time at which to re-evaluate a task whose node is down. */
function getRecheckTime({ task, node }: TaskEvaluation, { service, now }: ReconcileContext): Instant {
  const isUnassigned = !isAssigned(task);
  if ((task.away === undefined && !isUnassigned) || isTerminal(task) || node?.status.state !== "down") return never;
  const dueAt = getReplacementTime(service, node);
  return dueAt > now ? dueAt : never;
}

/**
 * Whether the restart policy allows replacing a terminated or lost task. Attempts are counted from `siblings`, the
 * tasks in its slot.
 */
export function shouldRestart(task: Task, siblings: readonly Task[]): boolean {
  const { Condition = "any", MaxAttempts = 0, Window = 0 } = task.spec.RestartPolicy ?? {};
  if (Condition === "none") return false;
  if (Condition === "on-failure" && task.status.state === "complete") return false;
  if (MaxAttempts === 0 || task.status.isInterrupted === true || failedOnFullDisk(task)) return true;
  if (isWithinHostRecovery(task)) return true;
  // Count only the attempts since the last task that had a different spec. Older tasks may have the current spec
  // version too, because a rollback restores an earlier version.
  const remaining = siblings.filter((candidate) => candidate.specVersion !== task.specVersion);
  const left = remaining.map(({ meta }) => meta.createdAt).filter((at) => at <= task.meta.createdAt);
  const since = getMaximum([Window === 0 ? 0 : task.status.timestamp - Window / nanosPerMs, ...left]);
  const attempts = siblings.filter(
    (candidate) =>
      candidate.specVersion === task.specVersion && isAttempt(candidate) && candidate.meta.createdAt >= since,
  );
  return attempts.length < MaxAttempts;
}

/**
 * Starts each replacement task whose delay has elapsed and whose predecessor has stopped. If `tasks` contains any task
 * of a slot, it must contain all tasks of that slot. `steady` lists the slots that need no other action.
 */
export function promote(
  steady: readonly Slot[],
  tasks: readonly Task[],
  context: ReconcileContext,
  goal: "running" | "complete",
): ReconcileResult {
  const waitingTasks = steady
    .flatMap((slot) => slot.wanted)
    .filter((task) => task.desiredState === "ready" && !isTerminal(task));
  const { service, view } = context;
  const possibleWriters = waitingTasks.length === 0 ? undefined : getPossibleWriters(service, tasks);
  const stopping =
    waitingTasks.length === 0 || !waitsForAllTasks(view, service)
      ? undefined
      : Map.groupBy(tasks.filter(isStopping), (task) => getSlotKey(service, task));
  return mergeResults(
    waitingTasks.map((task) => {
      const place = getSlotKey(service, task);
      if ((possibleWriters?.get(place) ?? []).length > 0) return noActions;
      const dueAt = getStartTime(task, stopping?.get(place) ?? [], context);
      if (dueAt <= context.now) return { actions: [{ kind: "want", task, desired: goal } as const], wakeAt: never };
      return { actions: [], wakeAt: dueAt };
    }),
  );
}

/**
 * Returns the time at which a waiting task may start. The task waits for `startAfterTask`, and also for the tasks in
 * `stopping`, which are in the same slot.
 */
function getStartTime(task: Task, stopping: readonly Task[], context: ReconcileContext): Instant {
  const { service, view, now } = context;
  const delayedUntil = task.startAfter ?? now;
  const old = task.startAfterTask === undefined ? undefined : view.task(task.startAfterTask);
  // With `skein.on-lost=fence`, `promote` has already checked that no task in the slot can still be running.
  if (isFenced(service)) return delayedUntil;
  // Keep waiting, because the old task has not been asked to stop yet.
  if (old !== undefined && isLive(old) && mustWaitForOldTask(task, old, context)) return never;
  // The new task needs the old task's resources, so it waits until the worker has stopped the old task.
  if (old !== undefined && inheritsResourcesFrom(task, old)) return never;
  const awaitedTasks = old === undefined ? stopping : [...stopping, old];
  return getMaximum([
    delayedUntil,
    ...awaitedTasks.map((candidate) => getPresumedStopTime(candidate, context, task.homeId)),
  ]);
}

/**
 * Whether the new task must wait for an old task that is still live. The new task never waits if the old task's node
 * has left the swarm. Otherwise the new task waits if that node is up, if that node is expected to return, or if both
 * tasks are on the same node.
 */
function mustWaitForOldTask({ nodeId }: Task, old: Task, { service, view, now }: ReconcileContext): boolean {
  const node = old.nodeId === undefined ? undefined : view.node(old.nodeId);
  return node !== undefined && (node.id === nodeId || isNodeRetained(service, node, now));
}

/**
 * Builds the replacement for a task that terminated or must leave its node. The restart delay applies only if the task
 * itself terminated. There is no delay for a moved task, because that task is healthy. There is no delay after a node
 * failure, because the grace period has already passed. The replacement inherits the failure count.
 */
export function buildReplacement(
  slot: Slot,
  lost: Task,
  loss: ReplacementReason,
  { service, view, clusterIndex, now }: ReconcileContext,
): StartAction {
  const isDown = lost.jobIteration === undefined && clusterIndex.serviceLoad(view, service.id).healthy === 0;
  const neverStarted = lost.desiredState === "ready";
  const { delayMs, restart } =
    loss === "ended"
      ? getNextRestart(lost, service, { siblings: slot.tasks, isDown })
      : getRestartAfterMove(lost, service, now);
  const due = now + delayMs;
  const startAfter = neverStarted ? Math.max(due, lost.startAfter ?? 0) : due;
  const mayBeRunning =
    loss === "evicted" ||
    isDisplaced(loss) ||
    (loss !== "gone" && loss !== "ended" && isPinnedByVolumes(view, lost, service));
  const stopping = mayBeRunning ? lost.id : undefined;
  const before = isBlockedByUnkillableTask(lost, view) ? undefined : lost.startAfterTask;
  const startAfterTask = neverStarted ? before : stopping;
  const place = slot.nodeId === undefined ? {} : { nodeId: slot.nodeId };
  const predecessorField = startAfterTask === undefined ? {} : { startAfterTask };
  const count = restart === undefined ? {} : { restart };
  const isLost = loss === "away" || loss === "down" || loss === "gone";
  const fields = { ...place, ...predecessorField, ...count, origin: isLost ? "loss" : "slot" } as const;
  const { recoveryEndsAt = now } = lost;
  const recovery = recoveryEndsAt > now && { recoveryEndsAt };
  return { kind: "start", slot: slot.number, desired: "ready", startAfter, ...fields, ...recovery };
}
