import { getServiceSettings } from "../../../model/labels/settings.ts";
import type { Service } from "../../../model/service/service.ts";
import { isAvailable, type Task } from "../../../model/task/task.ts";
import { getSlot, type SlotKey } from "../index/slot-index.ts";

/**
 * Limits how many of a service's running tasks the planner may stop voluntarily in one reconciliation. Drains,
 * placement rules, updates, restarts and moves all share the same budget.
 */
export class DisruptionBudget {
  readonly isLimited: boolean;
  #remaining: number;
  readonly #blockedSlots = new Set<SlotKey>();

  constructor(left = Number.POSITIVE_INFINITY) {
    this.isLimited = left !== Number.POSITIVE_INFINITY;
    this.#remaining = left;
  }

  /**
   * Returns whether all of these tasks may stop now, and deducts them from the budget if so. Tasks that are not running
   * do not count against the budget.
   */
  take(tasks: readonly Task[]): boolean {
    const count = tasks.filter(isAvailable).length;
    if (count === 0) return true;
    if (count > this.#remaining) {
      for (const task of tasks) this.#blockedSlots.add(getSlot(task));
      return false;
    }
    this.#remaining -= count;
    return true;
  }

  /** Deducts tasks that stop regardless of the budget. */
  deduct(tasks: readonly Task[]): void {
    this.#remaining -= tasks.filter(isAvailable).length;
  }

  /** The replica slots that have a task that could not be stopped because of the budget. */
  get blockedSlots(): Iterable<SlotKey> {
    return this.#blockedSlots;
  }
}

/**
 * Creates a disruption budget equal to the number of available tasks minus `skein.min-available`. `count` returns the
 * number of available tasks.
 */
export function createDisruptionBudget({ spec }: Service, count: () => number): DisruptionBudget {
  const { minAvailable } = getServiceSettings(spec);
  return minAvailable === 0 ? new DisruptionBudget() : new DisruptionBudget(count() - minAvailable);
}
