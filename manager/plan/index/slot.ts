import type { NodeId } from "../../../base/id.ts";
import { limits } from "../../../base/limit.ts";
import type { Service } from "../../../model/service/service.ts";
import { isDesiredAlive, type Task } from "../../../model/task/task.ts";

/** The position that one task of a service fills: a number, or a node for a global service. */
export interface Slot {
  readonly number: number;
  readonly nodeId?: NodeId;
  /** The slot's tasks, oldest first, excluding tasks marked for removal. */
  readonly tasks: readonly Task[];
  /** The tasks that are desired to run, including those that have terminated. */
  readonly wanted: readonly Task[];
}

/**
 * Returns the task's slot number, or its node for a global service. Slot 0 does not imply a global service, because it
 * is also a job's first slot.
 */
export function getSlotKey({ spec }: Pick<Service, "spec">, task: Task): number | NodeId | undefined {
  return spec.Mode.Global === undefined && spec.Mode.GlobalJob === undefined ? task.slot : task.nodeId;
}

/** Groups tasks into slots by slot number. */
export function slotsByNumber(tasks: readonly Task[]): readonly Slot[] {
  return [...Map.groupBy(remaining(tasks), (task) => task.slot)].map(([number, members]) => {
    const ordered = members.length > 1 ? members.sort(byAge) : members;
    return { number, tasks: ordered, wanted: ordered.every(isDesiredAlive) ? ordered : ordered.filter(isDesiredAlive) };
  });
}

/**
 * Returns the `count` lowest unused numbers starting at `first`, capped at the number that one cycle can place. The
 * next cycle continues from there.
 */
export function lowestUnused(first: number, count: number, isUsed: (number: number) => boolean): readonly number[] {
  const wanted = Math.min(count, limits.placementsPerCycleMax);
  const numbers: number[] = [];
  for (let number = first; numbers.length < wanted; number += 1) if (!isUsed(number)) numbers.push(number);
  return numbers;
}

/** Groups tasks into slots by node. A task without a node cannot belong to a global service. */
export function slotsByNode(tasks: readonly Task[]): readonly Slot[] {
  const placed = remaining(tasks).flatMap((task) => (task.nodeId === undefined ? [] : [{ task, nodeId: task.nodeId }]));
  return [...Map.groupBy(placed, ({ nodeId }) => nodeId)].map(([nodeId, entries]) => {
    const members = entries.map(({ task }) => task).sort(byAge);
    return { number: 0, nodeId, tasks: members, wanted: members.filter(isDesiredAlive) };
  });
}

/** Oldest first. IDs break ties, so that the order is deterministic. */
function byAge(left: Task, right: Task): number {
  return left.meta.createdAt - right.meta.createdAt || (left.id < right.id ? -1 : 1);
}

function remaining(tasks: readonly Task[]): readonly Task[] {
  return tasks.filter((task) => task.desiredState !== "remove");
}
