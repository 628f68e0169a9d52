import { type Instant, never } from "../../base/clock.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import type { NodeDescription } from "../../model/node/node.ts";
import { getServingService } from "../../model/release/hold.ts";
import type { NodeId, TaskId } from "../../model/shared/id.ts";
import { compareByAge, isAssigned, isLive, isRunning, isSuccessor, type Task } from "../../model/task/task.ts";
import { countGenericResources } from "../../scheduler/generic-resources.ts";
import { type Demand, getDemand, getExcessDemand, type ResourceAmounts } from "../../scheduler/load.ts";
import type { Draft } from "../store/draft.ts";
import { overlapsOnMove } from "../volume/single-writer.ts";
import { withDesiredState } from "./apply-actions.ts";
import type { PlanContext } from "./index/plan-context.ts";

/**
 * Handles a node that has fewer resources than before. The oldest tasks stay on the node, and tasks whose reservations
 * no longer fit are stopped and rescheduled. If a service uses start-first or has a minimum availability, its tasks are
 * marked `crowded` instead, and keep running until they can be moved. Returns the time of the next check.
 */
export function enforceReservations(draft: Draft, nodeId: NodeId, cycle: PlanContext): Instant {
  const node = draft.node(nodeId);
  if (node?.description === undefined || node.status.state === "down" || node.spec.Availability !== "active")
    return never;
  const host = cycle.clusterIndex.fleet.get(nodeId);
  // The total load includes tasks that are stopping, so it overestimates the need. If the total load fits on the node,
  // the live tasks fit too.
  const hasEnoughCapacity = host !== undefined && new NodeCapacity(node.description).fits(host.load);
  if (hasEnoughCapacity && !cycle.clusterIndex.overcommittedNodes.has(nodeId)) return never;
  const liveTasks = draft.tasksOfNode(nodeId).filter((task) => isLive(task) && isAssigned(task));
  const capacity = new NodeCapacity(node.description);
  const keptDemands = new Map<TaskId, Demand>();
  for (const task of hasEnoughCapacity
    ? liveTasks.filter(({ crowded: isCrowded }) => isCrowded)
    : liveTasks.toSorted(compareByAge)) {
    // A running task that is marked `crowded` keeps the mark until all tasks fit on the node.
    const isKept =
      hasEnoughCapacity || (task.crowded === true && isRunning(task)) || tryReserve(task, capacity, keptDemands);
    const next = hasEnoughCapacity
      ? clearOvercommitted(task)
      : isKept
        ? task
        : markOvercommittedOrStop(draft, task, cycle.now);
    if (next === task) continue;
    if (!cycle.budget.spend(task)) return cycle.now;
    draft.put("task", next);
  }
  return never;
}

function clearOvercommitted(task: Task): Task {
  const { crowded: _, ...rest } = task;
  return rest;
}

function tryReserve(task: Task, capacity: NodeCapacity, keptDemands: Map<TaskId, Demand>): boolean {
  const demand = getDemand(task.spec, []);
  // A successor on the same node inherits its predecessor's reservation.
  const before = isSuccessor(task) ? keptDemands.get(task.startAfterTask) : undefined;
  const extraDemand = before === undefined ? demand : getExcessDemand(demand, before);
  if (!capacity.fits(extraDemand)) return false;
  capacity.take(extraDemand);
  keptDemands.set(task.id, demand);
  return true;
}

function markOvercommittedOrStop(draft: Draft, task: Task, now: Instant): Task {
  const service = draft.service(task.serviceId);
  const canKeepRunning =
    service !== undefined &&
    isRunning(task) &&
    (overlapsOnMove(draft, getServingService(service)) || getServiceSettings(service.spec).minAvailable > 0);
  return canKeepRunning ? { ...task, crowded: true } : withDesiredState(task, "shutdown", now);
}

/** A node's unreserved resources. */
class NodeCapacity {
  #nanoCpus: number;
  #memoryBytes: number;
  readonly #generic: Map<string, number>;

  constructor({ nanoCpus, memoryBytes, genericResources = [] }: NodeDescription) {
    this.#nanoCpus = nanoCpus;
    this.#memoryBytes = memoryBytes;
    this.#generic = new Map(countGenericResources(genericResources));
  }

  fits({ nanoCpus, memoryBytes, generic }: ResourceAmounts): boolean {
    // If a task does not reserve a resource, the task fits even when that resource is overcommitted.
    if (nanoCpus > 0 && nanoCpus > this.#nanoCpus) return false;
    if (memoryBytes > 0 && memoryBytes > this.#memoryBytes) return false;
    return [...generic].every(([kind, count]) => count <= (this.#generic.get(kind) ?? 0));
  }

  take({ nanoCpus, memoryBytes, generic }: ResourceAmounts): void {
    this.#nanoCpus -= nanoCpus;
    this.#memoryBytes -= memoryBytes;
    for (const [kind, count] of generic) this.#generic.set(kind, (this.#generic.get(kind) ?? 0) - count);
  }
}
