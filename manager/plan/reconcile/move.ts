import { type Instant, never } from "../../../base/clock.ts";
import { insistsOnStartFirst } from "../../../model/labels/update-order.ts";
import { exitedOnItsOwn, isAvailable, isLive, isRunning, type Task } from "../../../model/task/task.ts";
import { overlapsOnMove } from "../../volume/single-writer.ts";
import type { Slot } from "../index/slot.ts";
import { type Action, noActions, type ReconcileResult, setDesiredStates } from "./action.ts";
import { staysWithLocalData } from "./evacuation.ts";
import { isDisplaced, isUnavoidableLoss, type ReconcileContext, type TaskEvaluation } from "./loss.ts";
import { isOutdated } from "./outdated.ts";
import { buildReplacement, getRetryTime, isUpdating, markAsUpdateStep, repairSlot, shouldRestart } from "./restart.ts";
import { needsExclusiveAccess } from "./update-config.ts";

/** The result of reconciling a slot whose task is leaving its node. */
export interface MoveResult extends ReconcileResult {
  /** If true, updates skip the slot until the task has left its node. */
  readonly isMoving: boolean;
}

/**
 * Performs one step of moving a running task off its node without reducing availability. With start-first, the
 * successor starts before the task stops. With stop-first, the task stops when enough other replicas are running.
 * Returns undefined if no task in the slot has to move, or if the task may stop now.
 */
export function move(
  slot: Slot,
  evaluations: readonly TaskEvaluation[],
  context: ReconcileContext,
): MoveResult | undefined {
  // Include tasks marked `away`, because they may still be running. Their node went down and has not reported their
  // status since then.
  const displacedTasks = evaluations
    .filter(({ task, loss }) => isRunning(task) && isDisplaced(loss))
    .map(({ task }) => task);
  const departingTask = displacedTasks.at(-1);
  if (departingTask === undefined) return cancelUnneededMove(evaluations);
  // No user has requested the move from an impaired node, so that move must never stop a task without a replacement.
  const impaired = evaluations.find(({ task, loss }) => task === departingTask && loss === "impaired");
  const isStartFirst =
    impaired !== undefined || (movesStartFirst(slot, context) && allowsReplacement(departingTask, slot));
  if (!isStartFirst && context.disruptionBudget.takeForMove(displacedTasks)) return undefined;
  const otherTasks = evaluations.filter(({ task }) => !displacedTasks.includes(task));
  if (otherTasks.some((evaluation) => isAvailable(evaluation.task) && !isUnavoidableLoss(evaluation))) {
    if (
      impaired !== undefined &&
      displacedTasks.length === 1 &&
      staysWithLocalData(departingTask, impaired.node, context)
    )
      return stopFailedSiblings(slot, otherTasks, context);
    const tasksToStop = displacedTasks.filter((task) => context.disruptionBudget.take([task]));
    return createMovingResult(setDesiredStates(tasksToStop, "shutdown"));
  }
  return isStartFirst
    ? ensureSuccessor(slot, departingTask, otherTasks, context)
    : stopFailedSiblings(slot, otherTasks, context);
}

/** With the default order, a successor that no node accepts must not hold up a drain. */
function movesStartFirst({ wanted }: Slot, context: ReconcileContext): boolean {
  const { spec } = context.service;
  if (!overlapsOnMove(context.view, context.service)) return false;
  if (insistsOnStartFirst(spec, spec.UpdateConfig)) return true;
  const isStuck = (task: Task): boolean => task.replaces !== undefined && task.status.blocked !== undefined;
  return !needsExclusiveAccess(context) && !wanted.some(isStuck);
}

/**
 * Ensures that the task being moved has a successor. Creates the successor if necessary, and replaces a successor that
 * failed or lost its node. Otherwise waits for the successor to run.
 */
function ensureSuccessor(
  slot: Slot,
  departingTask: Task,
  evaluations: readonly TaskEvaluation[],
  context: ReconcileContext,
): MoveResult {
  const { service, view } = context;
  const otherTasks = evaluations.map(({ task }) => task);
  const last = otherTasks.at(-1);
  const successor = { replaces: { taskId: departingTask.id, reason: "evacuation" } } as const;
  if (last !== undefined && exitedOnItsOwn(last) && !otherTasks.some(isLive) && !shouldRestart(last, slot.tasks)) {
    // The restart policy allows no more attempts, so keep the last failed successor to show its error. However, retry
    // if an update is in progress, because the update must reach every slot.
    if (!isUpdating(service) || !isOutdated(departingTask, service, view)) return { ...noActions, isMoving: false };
    const retryAction = { ...buildReplacement(slot, last, "ended", context), ...successor };
    return createMovingResult([
      markAsUpdateStep(retryAction, departingTask, service),
      ...setDesiredStates(otherTasks, "shutdown"),
    ]);
  }
  const { actions, wakeAt } = repairSlot({ ...slot, wanted: otherTasks }, context, evaluations);
  if (actions.length > 0) {
    return createMovingResult(
      actions.map((action) => (action.kind === "start" ? { ...action, ...successor } : action)),
    );
  }
  if (evaluations.some((evaluation) => getRetryTime(evaluation) > context.now)) return createMovingResult([], wakeAt);
  // A task whose node has just returned may still be running. Its next report decides.
  if (evaluations.some(({ task, node }) => isLive(task) && task.away !== undefined && node?.status.state === "ready"))
    return createMovingResult([], wakeAt);
  const live = otherTasks.filter(isLive);
  // Discard outdated successors. Also discard successors that wait for the old task to stop: with start-first, the old
  // task waits for its successor, so the two tasks would deadlock.
  const staleTasks = live.filter((task) => isOutdated(task, service, view) || task.startAfterTask === departingTask.id);
  if (staleTasks.length > 0) return createMovingResult(setDesiredStates(staleTasks, "shutdown"));
  if (live.length > 0) return createMovingResult([], wakeAt);
  const count = departingTask.restart === undefined ? {} : { restart: departingTask.restart };
  const start = {
    kind: "start",
    slot: slot.number,
    origin: "slot",
    desired: "running",
    ...successor,
    ...count,
  } as const;
  return createMovingResult([markAsUpdateStep(start, departingTask, service)]);
}

/**
 * Stops the other tasks in the slot if they have failed or lost their node, and starts no replacements. This is used
 * while the task that is being moved may not stop yet.
 */
function stopFailedSiblings(slot: Slot, otherTasks: readonly TaskEvaluation[], context: ReconcileContext): MoveResult {
  const { actions, wakeAt } = repairSlot({ ...slot, wanted: otherTasks.map(({ task }) => task) }, context, otherTasks);
  return createMovingResult(
    actions.filter(({ kind }) => kind !== "start"),
    wakeAt,
  );
}

/**
 * Cancels a move that is no longer needed because the original task can stay on its node. Stops the replacement task,
 * unless that task is already running. Also stops a replacement that a node condition keeps pending after the original
 * task has ended. The restart policy then applies, and its task may use that node.
 */
function cancelUnneededMove(evaluations: readonly TaskEvaluation[]): MoveResult | undefined {
  const successors = evaluations.filter(({ task }) => task.replaces?.reason === "evacuation" && isLive(task));
  if (successors.length === 0) return undefined;
  const stayingTasks = evaluations.filter(
    (evaluation) => isAvailable(evaluation.task) && !isUnavoidableLoss(evaluation),
  );
  const tasksToStop = successors.filter(
    (evaluation) =>
      isBlockedByCondition(evaluation.task) ||
      (!stayingTasks.includes(evaluation) &&
        stayingTasks.some(({ task }) => task.id === evaluation.task.replaces?.taskId)),
  );
  const actions = setDesiredStates(
    tasksToStop.map(({ task }) => task),
    "shutdown",
  );
  return actions.length === 0 ? undefined : createMovingResult(actions);
}

function isBlockedByCondition({ status: { state, blocked } }: Task): boolean {
  return state === "pending" && blocked?.kind === "noNode" && blocked.filters.includes("condition");
}

/**
 * Whether the restart policy allows replacing the task that is being moved. Earlier successors of this task are not
 * counted as restart attempts.
 */
function allowsReplacement(departingTask: Task, { tasks }: Slot): boolean {
  return shouldRestart(departingTask, tasks.slice(0, tasks.indexOf(departingTask) + 1));
}

function createMovingResult(actions: readonly Action[], wakeAt: Instant = never): MoveResult {
  return { actions, wakeAt, isMoving: true };
}
