import { getMinimum } from "../../../base/collections.ts";
import type { Pausable } from "../../../base/pausable.ts";
import { listOperations } from "../../../model/operation/operation.ts";
import { type ConfiguredService, isUpdatePaused } from "../../../model/service/service.ts";
import { findSlotLock } from "../../../model/service/slot-lock.ts";
import { compareSlotsOf } from "../../../model/service/slot-order.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import { isUpdateStep } from "../../../model/task/origin.ts";
import { isAvailable, type Task } from "../../../model/task/task.ts";
import { pinsReplicas } from "../../volume/replicas.ts";
import type { CleanSlots } from "../index/dirty-slots.ts";
import { findLowestUnusedSlots, groupSlotsByNumber, type Slot } from "../index/slot.ts";
import { type Action, mergeResults, noActions, type ReconcileResult, setDesiredStates } from "./action.ts";
import { evaluateSlot, isUnavoidableLoss, type ReconcileContext, type TaskEvaluation } from "./loss.ts";
import { move } from "./move.ts";
import { promote, repairSlot, shouldRestart } from "./restart.ts";
import { isSuspended, reconcileLockedSlot } from "./slot-lock.ts";
import { updateSlots } from "./update.ts";

/**
 * Reconciles a replicated service. The goal is `replicas` slots with one live task each. `cleanSlots` are slots that
 * need no action.
 */
export function* reconcileReplicated(
  input: ReconcileContext & {
    readonly replicas: number;
    readonly tasks: readonly Task[];
    readonly cleanSlots: CleanSlots;
  },
): Pausable<ReconcileResult> {
  const { service, replicas, tasks, cleanSlots, view, now, disruptionBudget } = input;
  const slots = groupSlotsByNumber(tasks);
  yield;
  const filledSlots = slots.filter(
    (slot) => slot.wanted.length > 0 || isSuspended(slot) || hasExitedPermanently(slot, service),
  );
  const remaining = replicas - cleanSlots.count;
  const slotsToKeep =
    filledSlots.length <= remaining ? filledSlots : sortByKeepPriority(filledSlots, input).slice(0, remaining);
  yield;
  const kept = slotsToKeep.toSorted((left, right) => left.number - right.number);
  const usedSlotNumbers = new Set(kept.map(({ number }) => number));
  const vacantSlots = chooseVacantSlots(
    service,
    remaining - kept.length,
    (number) => usedSlotNumbers.has(number) || cleanSlots.has(number),
  );
  const surplus = kept.length === slots.length ? [] : getSurplusSlots(slots, kept, vacantSlots);
  yield;
  const evaluations = kept.map((slot) => ({ slot, evaluations: evaluateSlot(slot, input) }));
  if (disruptionBudget.isLimited) {
    disruptionBudget.deduct(surplus.flatMap(({ wanted }) => wanted));
    const lost = evaluations
      .flatMap((slot) => slot.evaluations)
      .filter((each) => isUnavoidableLoss(each) || findSlotLock(service, each.task.slot) !== undefined);
    disruptionBudget.deduct(lost.map(({ task }) => task));
  }
  yield;
  const repairs = evaluations.map((slot) => repairOrMove(slot, input));
  yield;
  const steadySlots = repairs.filter(({ actions }) => actions.length === 0).map(({ slot }) => slot);
  const movingSlots = repairs.filter(({ isMoving }) => isMoving).map(({ slot }) => slot);
  const updatableSlots = repairs
    .filter((result) => result.actions.length === 0 && !result.isMoving)
    .map(({ slot }) => slot);
  // A new replica would get the new image, after which a failed backup could no longer roll the update back.
  const awaitsBackup =
    vacantSlots.length > 0 && listOperations(view, service).some(({ precedesUpdate }) => precedesUpdate);
  const actions: readonly Action[] = [
    ...surplus.flatMap((slot) => setDesiredStates(slot.tasks, "remove")),
    ...repairs.flatMap((result) => result.actions),
    ...vacantSlots
      .filter((slot) => !awaitsBackup && findSlotLock(service, slot) === undefined)
      .map((slot) => ({ kind: "start", slot, origin: "slot", desired: "running" }) as const),
  ];
  // The update continues in the next pass, when the retry of its failed task is in the cluster state.
  const isRetryingUpdate = actions.some(
    (action) => action.kind === "start" && isUpdateStep(action) && action.restart?.failedOn !== undefined,
  );
  yield;
  return mergeResults([
    // Start the waiting tasks before the update step runs, because the update may stop one of these tasks in the same
    // cycle.
    promote(steadySlots, tasks, input, "running"),
    isRetryingUpdate
      ? noActions
      : updateSlots({
          service,
          slots: kept,
          steady: updatableSlots,
          leaving: movingSlots,
          vacant: vacantSlots.length,
          view,
          now,
          disruptionBudget,
        }),
    { actions, wakeAt: getMinimum(repairs.map(({ wakeAt }) => wakeAt)) },
  ]);
}

/**
 * Selects the numbers for new slots. Prefers the slots that the service had before it was stopped or scaled, and then the lowest
 * unused numbers.
 */
function chooseVacantSlots(
  service: ConfiguredService,
  count: number,
  isUsed: (slot: number) => boolean,
): readonly number[] {
  if (count <= 0) return [];
  const wanted = Math.min(count, limits.placementsPerCycleMax);
  const previous = new Set((service.stoppedSlots ?? []).filter((slot) => !isUsed(slot)).slice(0, wanted));
  return [
    ...previous,
    ...findLowestUnusedSlots(1, wanted - previous.size, (slot) => isUsed(slot) || previous.has(slot)),
  ];
}

interface EvaluatedSlot {
  readonly slot: Slot;
  readonly evaluations: readonly TaskEvaluation[];
}

function repairOrMove({ slot, evaluations }: EvaluatedSlot, context: ReconcileContext) {
  const hold = reconcileLockedSlot(slot, context.service);
  // Set `isMoving`, so that rolling updates skip a slot that is stopped for a backup or volume move. The slot's next
  // task gets the current spec anyway.
  if (hold !== undefined) return { slot, isMoving: true, ...hold };
  if (isHealthy(evaluations)) return { slot, isMoving: false, ...noActions };
  return { slot, isMoving: false, ...(move(slot, evaluations, context) ?? repairSlot(slot, context, evaluations)) };
}

/** Whether the slot has a single healthy task on a node that is not down. This is the common case. */
function isHealthy(evaluations: readonly TaskEvaluation[]): boolean {
  const [only] = evaluations;
  return evaluations.length === 1 && only?.loss === undefined && only?.node?.status.state !== "down";
}

/**
 * Whether the slot's last task terminated and the restart policy forbids a replacement. The slot is then treated as
 * filled until the service is updated.
 */
function hasExitedPermanently(slot: Slot, service: ConfiguredService): boolean {
  const newest = slot.tasks.at(-1);
  if (newest === undefined || shouldRestart(newest, slot.tasks)) return false;
  // A rollback must reach every slot, even if the failed spec's restart policy forbids restarts.
  const hasOldSpec = newest.specVersion !== service.specVersion;
  return !(hasOldSpec && service.updateStatus?.state === "rollback_started");
}

/**
 * Sorts slots for scaling down. The slots to keep come first. The first task of every node comes before the second task
 * of any node, and so on. The nodes with the most tasks therefore lose tasks first. Ties are broken in favor of running
 * tasks, and then in favor of lower slot numbers.
 *
 * A service with local volumes keeps its oldest slots, even if they are not running. The slots that were added last
 * started with empty volumes, and must not take the place of a slot that is waiting for its data.
 */
function sortByKeepPriority(
  slots: readonly Slot[],
  { service, view }: Pick<ReconcileContext, "service" | "view">,
): readonly Slot[] {
  if (pinsReplicas(view, service)) {
    const compare = compareSlotsOf(service);
    return slots.toSorted((left, right) => compare(left.number, right.number));
  }
  const copies = new Map<NodeId, number>();
  const ordered = [...slots].sort(
    (left, right) => Number(isRunning(right)) - Number(isRunning(left)) || left.number - right.number,
  );
  // After a failed update, prefer the old tasks, because a new task may only be running until its next crash.
  const isPreferred = ({ wanted }: Slot): boolean =>
    isUpdatePaused(service) && wanted.some((task) => isAvailable(task) && task.specVersion !== service.specVersion);
  const rankedSlots = ordered.map((slot) => ({ slot, group: isPreferred(slot) ? 0 : 1, rank: getRank(slot, copies) }));
  // The sort is stable, so ties keep the order above.
  return rankedSlots.sort((left, right) => left.group - right.group || left.rank - right.rank).map(({ slot }) => slot);
}

function getRank(slot: Slot, copies: Map<NodeId, number>): number {
  const [task, ...more] = slot.wanted.length > 0 ? slot.wanted : slot.tasks.slice(-1);
  if (task?.nodeId === undefined || more.length > 0) return Number.MAX_SAFE_INTEGER;
  const copy = (copies.get(task.nodeId) ?? 0) + 1;
  copies.set(task.nodeId, copy);
  return copy;
}

function isRunning(slot: Slot): boolean {
  return slot.wanted.some((task) => task.status.state === "running" && task.away === undefined);
}

function getSurplusSlots(
  slots: readonly Slot[],
  kept: readonly Slot[],
  vacantSlots: readonly number[],
): readonly Slot[] {
  const keptSlotNumbers = new Set([...kept.map(({ number }) => number), ...vacantSlots]);
  return slots.filter(({ number }) => !keptSlotNumbers.has(number));
}
