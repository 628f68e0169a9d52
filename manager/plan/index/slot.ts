import type { Service } from "../../../model/service/service.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import { compareByAge, isDesiredAlive, type Task } from "../../../model/task/task.ts";

/**
 * A replica slot. It represents one replica of a service, and is filled by a succession of tasks. A slot is identified
 * by its number, or by its node in a global service.
 */
export interface Slot {
  readonly number: number;
  readonly nodeId?: NodeId;
  /** The slot's tasks, oldest first, excluding tasks marked for removal. */
  readonly tasks: readonly Task[];
  /** The tasks whose desired state is to run, even if they have already terminated. */
  readonly wanted: readonly Task[];
}

/**
 * Returns the task's slot number, or the node ID if the service is global. The service mode must be checked, because
 * slot number 0 is ambiguous. Global tasks use that number, and so does the first slot of a replicated job.
 */
export function getSlotKey({ spec }: Pick<Service, "spec">, task: Task): number | NodeId | undefined {
  return spec.Mode.Global === undefined && spec.Mode.GlobalJob === undefined ? task.slot : task.nodeId;
}

/** Groups tasks into slots by slot number. */
export function groupSlotsByNumber(tasks: readonly Task[]): readonly Slot[] {
  return [...Map.groupBy(withoutRemovedTasks(tasks), (task) => task.slot)].map(([number, members]) => {
    const sortedTasks = members.length > 1 ? members.sort(compareByAge) : members;
    return {
      number,
      tasks: sortedTasks,
      wanted: sortedTasks.every(isDesiredAlive) ? sortedTasks : sortedTasks.filter(isDesiredAlive),
    };
  });
}

/**
 * Returns the `count` lowest unused slot numbers, starting at `first`. The result is capped at the number of tasks that
 * one planning cycle can place. The next cycle creates the remaining tasks.
 */
export function findLowestUnusedSlots(
  first: number,
  count: number,
  isUsed: (number: number) => boolean,
): readonly number[] {
  const targetCount = Math.min(count, limits.placementsPerCycleMax);
  const numbers: number[] = [];
  for (let number = first; numbers.length < targetCount; number += 1) if (!isUsed(number)) numbers.push(number);
  return numbers;
}

/**
 * Groups the tasks of a global service into one slot per node. Tasks without a node are ignored, because a global task
 * always has a node.
 */
export function groupSlotsByNode(tasks: readonly Task[]): readonly Slot[] {
  const placedTasks = withoutRemovedTasks(tasks).flatMap((task) =>
    task.nodeId === undefined ? [] : [{ task, nodeId: task.nodeId }],
  );
  return [...Map.groupBy(placedTasks, ({ nodeId }) => nodeId)].map(([nodeId, entries]) => {
    const members = entries.map(({ task }) => task).sort(compareByAge);
    return { number: 0, nodeId, tasks: members, wanted: members.filter(isDesiredAlive) };
  });
}

function withoutRemovedTasks(tasks: readonly Task[]): readonly Task[] {
  return tasks.filter((task) => task.desiredState !== "remove");
}
