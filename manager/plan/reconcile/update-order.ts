import { type Instant, never } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getMajority } from "../../../model/service/members.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { findPrimary } from "../../../model/task/backends.ts";
import { compareStates, isAssigned, isAvailable, isLive, isSuccessor, type Task } from "../../../model/task/task.ts";
import type { Slot } from "../index/slot.ts";
import { isOutdated } from "./outdated.ts";

/* The order in which an update replaces members, and the tasks of a service that has a primary. */

interface Input {
  readonly service: ConfiguredService;
  readonly slots: readonly Slot[];
  readonly view: View;
}

export function findPrimarySlot(slots: readonly Slot[]): Slot | undefined {
  const primary = findPrimary(slots.flatMap(({ wanted }) => wanted));
  return primary && isAvailable(primary) ? slots.find(({ wanted }) => wanted.includes(primary)) : undefined;
}

/**
 * Moves the primary to the end, so that the update causes one failover. Only slots without a reachable node come
 * later, because their new tasks would use up the parallelism until the node returns.
 */
export function sortForUpdate(dirty: readonly Slot[], primary: Slot | undefined, { service }: Input): readonly Slot[] {
  if (primary === undefined && getMajority(service.spec) === 0) return dirty;
  const getRank = (slot: Slot): number => (slot === primary ? 1 : slot.wanted.some(isReachable) ? 0 : 2);
  return dirty.toSorted((left, right) => getRank(left) - getRank(right));
}

/** Whether the update has yet to replace a reachable task in another slot. */
export function hasOtherOldTasks(slot: Slot, { slots, service, view }: Input): boolean {
  const isOld = (task: Task): boolean => isReachable(task) && isOutdated(task, service, view);
  return slots.some((other) => other !== slot && other.wanted.some(isOld));
}

export function isReachable(task: Task): boolean {
  return isLive(task) && isAssigned(task) && task.away === undefined;
}

/**
 * Returns a function that gives the time from which a new task no longer delays the replacement of a member that is
 * already unavailable. Such a member is often the reason why the new task cannot start or become ready.
 */
export function createRepairClock({ service, slots, view }: Input, monitorMs: number): (task: Task) => Instant {
  const majority = getMajority(service.spec);
  if (majority === 0) return () => never;
  const hasMajority = slots.filter(({ wanted }) => wanted.some(isAvailable)).length >= majority;
  return (task) => {
    const predecessor = isSuccessor(task) ? view.task(task.startAfterTask) : undefined;
    const waitsForNode = task.away !== undefined || (!isAssigned(task) && task.status.error !== undefined);
    if (waitsForNode || (predecessor !== undefined && isAvailable(predecessor) && task.status.state === "ready"))
      return 0;
    // Without a majority, no member can become ready. A new task then only has to survive the monitor period.
    return hasMajority || compareStates(task.status.state, "starting") < 0 ? never : task.status.timestamp + monitorMs;
  };
}
