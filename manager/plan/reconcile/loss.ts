import { type Instant, never } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getEncryptionProblem, isOnEncryptedNetwork } from "../../../model/network/encryption.ts";
import { conditionRules, findCondition } from "../../../model/node/condition.ts";
import { isImmediateDrain, type Node } from "../../../model/node/node.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { isAssigned, isRunning, isTerminal, type Task } from "../../../model/task/task.ts";
import { isWithdrawn } from "../../../model/task/withdrawal.ts";
import { getConstraints, satisfiesConstraints } from "../../../scheduler/constraint.ts";
import { staysDuringDrain } from "../../volume/move-checks.ts";
import type { ClusterIndex } from "../index/cluster-index.ts";
import type { Slot } from "../index/slot.ts";
import { isPinnedByVolumes, isWaitingForVolumeNode } from "../place/volume-affinity.ts";
import type { DisruptionBudget } from "./disruption-budget.ts";
import { getReplacementTime, isNodeRetained } from "./down-node.ts";
import { getEvacuationTime, yieldsToReplacement } from "./evacuation.ts";
import { isBlockedByUnkillableTask } from "./handover.ts";

/** The context for evaluating and repairing a slot. */
export interface ReconcileContext {
  readonly service: ConfiguredService;
  readonly view: View;
  readonly clusterIndex: ClusterIndex;
  readonly now: Instant;
  readonly disruptionBudget: DisruptionBudget;
}

/**
 * The reason why a task must be replaced although it should be running. Either the task has terminated, or its node
 * cannot or should not run the task any longer.
 */
export type ReplacementReason = "ended" | "gone" | "down" | "away" | "evicted" | Displacement;

/** The reason why a task must move although its node is up and is still running the task. */
type Displacement = "drained" | "unfit" | "crowded" | "impaired";

export interface TaskEvaluation {
  readonly task: Task;
  /** The task's node. Undefined if the task has no node, or if the node has left the swarm. */
  readonly node: Node | undefined;
  readonly loss: ReplacementReason | undefined;
}

/** Returns the slot's tasks that should be running. If a task must be replaced, its entry includes the reason. */
export function evaluateSlot(slot: Slot, context: ReconcileContext): readonly TaskEvaluation[] {
  return slot.wanted.map((task) => {
    const node = task.nodeId === undefined ? undefined : context.view.node(task.nodeId);
    return { task, node, loss: getLossReason(task, node, slot, context) };
  });
}

function getLossReason(
  task: Task,
  node: Node | undefined,
  slot: Slot,
  { service, view, now }: ReconcileContext,
): ReplacementReason | undefined {
  if (task.status.state === "orphaned") return "gone";
  if (isTerminal(task)) return task.away === undefined ? "ended" : "gone";
  if (task.nodeId === undefined || isWaitingForVolumeNode(task, service, view)) return undefined;
  if (task.homeId !== undefined && !isAssigned(task)) return "gone";
  if (node === undefined) return "gone";
  if (isWithdrawn(task)) return "evicted";
  if (node.status.state === "down") {
    // A task of a global service cannot move to another node. The task resumes when its node returns.
    if (slot.nodeId !== undefined) return undefined;
    // A task that has not started yet can be moved to another node immediately.
    if (task.desiredState === "ready") return "down";
    // A user who drains a down node does not expect the node to return. Replace the task without waiting, unless
    // `skein.on-lost` disables replacement.
    if (node.spec.Availability === "drain" && getReplacementTime(service, node) < never) return "down";
    if (isNodeRetained(service, node, now)) return undefined;
    // The node may return without the volume, which releases the replacement to start elsewhere. If this task were
    // kept, both could then start.
    const isFirst = task.status.runningAt === undefined && task.homeId === undefined;
    return isFirst && isPinnedByVolumes(view, task, service) ? "down" : "away";
  }
  // Leave the task running if the restart condition is `none`, because no task would replace it.
  if (task.spec.RestartPolicy?.Condition !== "none" && isBlockedByUnkillableTask(task, view)) return "down";
  if (node.spec.Availability === "drain" && !staysDuringDrain(view, service, task, node))
    return isImmediateDrain(node) ? "evicted" : "drained";
  if (task.crowded === true) return "crowded";
  const mustLeave = getEvacuationTime(task, node, service, view) <= now && !isStartingAsLastResort(task, node);
  if (mustLeave || yieldsToReplacement(task, node, slot, { service, view })) return "impaired";
  if (lacksEncryption(task, node, view)) return "unfit";
  const constraints = getConstraints(task.spec);
  if (constraints.length === 0 || node.spec.Availability === "pause") return undefined;
  if (satisfiesConstraints(constraints, node)) return undefined;
  // An update can remove a constraint without replacing the task. The task's own spec then still contains the old
  // constraint, but the task may stay on its node until a rolling update replaces it.
  return satisfiesConstraints(getConstraints(service.spec.TaskTemplate), node) ? undefined : "unfit";
}

/**
 * Whether the task got its node in spite of the node's condition, and is not running yet. A replacement would get the
 * same node. Once the task runs, it moves as soon as another node can run it.
 */
function isStartingAsLastResort(task: Task, node: Node): boolean {
  const condition = findCondition(node, ({ evacuates }) => evacuates !== undefined);
  if (condition === undefined || isRunning(task)) return false;
  // The condition of a node that goes down takes effect without the delay.
  const downAt = node.recentDowns?.find((at) => at >= condition.since) ?? never;
  return task.meta.createdAt >= Math.min(condition.since + conditionRules[condition.kind].delayMs, downAt);
}

/** Whether the task can no longer reach an encrypted network, because its node has stopped supporting encryption. */
function lacksEncryption(task: Task, node: Node, view: View): boolean {
  if (getEncryptionProblem(node) === undefined || !isAssigned(task)) return false;
  return node.status.state === "ready" && isOnEncryptedNetwork(task.spec, view);
}

/** Whether the task must leave its node, but can keep running until its replacement is running. */
export function isDisplaced(loss: ReplacementReason | undefined): loss is Displacement {
  return loss === "drained" || loss === "unfit" || loss === "crowded" || loss === "impaired";
}

/**
 * Whether the task is lost no matter what the planner decides. False if the planner would be stopping the task
 * voluntarily.
 */
export function isUnavoidableLoss({ node, loss }: TaskEvaluation): boolean {
  return node?.status.state === "down" || (loss !== undefined && !isDisplaced(loss));
}
