import { getServiceSettings } from "../../../model/labels/settings.ts";
import type { Service } from "../../../model/service/service.ts";
import { isAvailable, type Task } from "../../../model/task/task.ts";
import { type SlotKey, slotOf } from "../index/slot-index.ts";

/**
 * How many running tasks of a service the planner may stop on purpose in one look at the service. Whatever stops tasks
 * without need (drain, placement rules, updates, restarts, moves) takes from the same allowance.
 */
export class Allowance {
  readonly isLimited: boolean;
  #left: number;
  readonly #held = new Set<SlotKey>();

  constructor(left = Number.POSITIVE_INFINITY) {
    this.isLimited = left !== Number.POSITIVE_INFINITY;
    this.#left = left;
  }

  /** Whether all of these tasks may stop now. If so, they are deducted. Tasks that do not run don't count. */
  take(tasks: readonly Task[]): boolean {
    const count = tasks.filter(isAvailable).length;
    if (count === 0) return true;
    if (count > this.#left) {
      for (const task of tasks) this.#held.add(slotOf(task));
      return false;
    }
    this.#left -= count;
    return true;
  }

  /** Deducts tasks that stop in any case. */
  lose(tasks: readonly Task[]): void {
    this.#left -= tasks.filter(isAvailable).length;
  }

  /** The slots in which a task could not be stopped yet. */
  get held(): Iterable<SlotKey> {
    return this.#held;
  }
}

/**
 * The running tasks that `skein.min-available` does not need. `count` returns how many of the service's tasks run and
 * are to go on.
 */
export function allowanceOf({ spec }: Service, count: () => number): Allowance {
  const { minAvailable } = getServiceSettings(spec);
  return minAvailable === 0 ? new Allowance() : new Allowance(count() - minAvailable);
}
