import { getMinimum } from "../../../base/collections.ts";
import type { View } from "../../../model/cluster/view.ts";
import { findCondition } from "../../../model/node/condition.ts";
import { isDownOrLocked, type Node } from "../../../model/node/node.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { exitedOnItsOwn, isAssigned, isSuccessor, type Task } from "../../../model/task/task.ts";
import { getConstraints, satisfiesConstraints } from "../../../scheduler/constraint.ts";
import { matchesPlatform } from "../../../scheduler/filter.ts";
import { groupSlotsByNode, type Slot } from "../index/slot.ts";
import { type Action, mergeResults, type ReconcileResult, setDesiredStates } from "./action.ts";
import type { ReconcileContext } from "./loss.ts";
import { promote, repairSlot, shouldRestart } from "./restart.ts";
import { updateSlots } from "./update.ts";

/** Reconciles a global service. The goal is one live task on each eligible node in `nodes`. */
export function reconcileGlobal(
  input: ReconcileContext & { readonly tasks: readonly Task[]; readonly nodes: Iterable<Node> },
): ReconcileResult {
  const { service, tasks, nodes, view, now, disruptionBudget } = input;
  const slots = groupSlotsByNode(tasks);
  const eligibleNodes = getEligibleNodes(service, nodes);
  const keptSlots = slots.filter(({ nodeId }) => nodeId !== undefined && eligibleNodes.has(nodeId));
  const ineligibleSlots = slots.filter((slot) => !keptSlots.includes(slot));
  const occupiedNodes = new Set(
    keptSlots.filter((slot) => slot.wanted.length > 0 || hasExitedPermanently(slot)).map(({ nodeId }) => nodeId),
  );
  const vacantNodes = [...eligibleNodes.values()].filter(
    (node) => acceptsNewTasks(node) && !occupiedNodes.has(node.id),
  );
  const repairs = keptSlots.map((slot) => ({ slot, ...repairSlot(slot, input) }));
  const steadySlots = repairs.filter(({ actions }) => actions.length === 0).map(({ slot }) => slot);
  const isSlotPaused = (slot: Slot) => isPaused(slot, eligibleNodes.get(slot.nodeId ?? ""));
  const updatableSlots = steadySlots.filter((slot) => occupiedNodes.has(slot.nodeId) && !isSlotPaused(slot));
  const actions: readonly Action[] = [
    ...ineligibleSlots.flatMap((slot) => stopSlot(slot, view)),
    ...repairs.flatMap((result) => result.actions),
    ...vacantNodes.map(
      ({ id }) => ({ kind: "start", slot: 0, nodeId: id, origin: "slot", desired: "running" }) as const,
    ),
  ];
  return mergeResults([
    // Start the waiting tasks before the update step runs, because the update may stop one of these tasks in the same
    // cycle.
    promote(steadySlots, tasks, input, "running"),
    updateSlots({
      service,
      slots: keptSlots.filter((slot) => !isSlotPaused(slot)),
      steady: updatableSlots,
      vacant: vacantNodes.length,
      view,
      now,
      disruptionBudget,
    }),
    { actions, wakeAt: getMinimum(repairs.map(({ wakeAt }) => wakeAt)) },
  ]);
}

/**
 * Whether an update must skip this slot, because its node accepts no new tasks or cannot stop the old task. The slot is
 * not skipped if its new task is already assigned to the node.
 */
function isPaused({ wanted }: Slot, node: Node | undefined): boolean {
  const isPrepared = node?.status.state === "ready" && wanted.some((task) => isSuccessor(task) && isAssigned(task));
  const isHung = findCondition(node, (effects) => effects.cannotStopTasks) !== undefined;
  return (!acceptsNewTasks(node) || isHung) && !isPrepared;
}

/** Whether tasks may be started on the node now. */
export function acceptsNewTasks(node: Node | undefined): boolean {
  return node?.spec.Availability === "active" && !isDownOrLocked(node);
}

/**
 * Returns the eligible nodes, keyed by ID. A node is eligible if it is not drained and matches the service's
 * constraints and platform. Nodes that are down are included.
 */
export function getEligibleNodes(service: ConfiguredService, nodes: Iterable<Node>): ReadonlyMap<string, Node> {
  const spec = service.spec.TaskTemplate;
  const constraints = getConstraints(spec);
  const eligibleNodes = [...nodes]
    .filter((node) => node.spec.Availability !== "drain")
    .filter((node) => satisfiesConstraints(constraints, node) && matchesPlatform(spec, node))
    .sort((left, right) => (left.id < right.id ? -1 : 1));
  return new Map(eligibleNodes.map((node) => [node.id, node]));
}

/** Stops the tasks on a node that is no longer eligible. The task history is kept until the node is removed. */
function stopSlot(slot: Slot, view: View): readonly Action[] {
  const nodeExists = slot.nodeId !== undefined && view.node(slot.nodeId) !== undefined;
  return setDesiredStates(slot.tasks, nodeExists ? "shutdown" : "remove");
}

/**
 * Whether the slot's last task exited on its own and the restart policy forbids a restart. In contrast, a task is
 * always replaced if the managers stopped it or its node failed.
 */
function hasExitedPermanently(slot: Slot): boolean {
  const newest = slot.tasks.at(-1);
  if (newest === undefined || newest.away !== undefined || shouldRestart(newest, slot.tasks)) return false;
  return exitedOnItsOwn(newest);
}
