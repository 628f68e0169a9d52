import type { View } from "../../../model/cluster/view.ts";
import { minAvailableLabel } from "../../../model/labels/min-available.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { listIndispensablePrimaries } from "../../../model/service/availability.ts";
import { isMember } from "../../../model/service/members.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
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

  readonly #isProtected: (task: Task) => boolean;

  constructor(left = Number.POSITIVE_INFINITY, isProtected: (task: Task) => boolean = isAvailable) {
    this.#isProtected = isProtected;
    this.isLimited = left !== Number.POSITIVE_INFINITY;
    this.#remaining = left;
  }

  /**
   * Returns whether all of these tasks may stop now, and deducts them from the budget if so. Tasks that are not available
   * do not count against the budget.
   */
  take(tasks: readonly Task[]): boolean {
    const count = tasks.filter(this.#isProtected).length;
    if (count === 0) return true;
    if (count > this.#remaining) {
      for (const task of tasks) this.#blockedSlots.add(getSlot(task));
      return false;
    }
    this.#remaining -= count;
    return true;
  }

  /**
   * Like `take`, for tasks that leave their node. Unlike an update, this repairs nothing, so an unready member stays
   * while its set is short of members.
   */
  takeForMove(tasks: readonly Task[]): boolean {
    const members = this.#remaining < 0 ? tasks.filter(({ spec, away }) => isMember(spec) && away === undefined) : [];
    for (const task of members) this.#blockedSlots.add(getSlot(task));
    return members.length === 0 && this.take(tasks);
  }

  /** Deducts tasks that stop regardless of the budget. */
  deduct(tasks: readonly Task[]): void {
    this.#remaining -= tasks.filter(this.#isProtected).length;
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
export function createDisruptionBudget(
  view: View,
  { id, spec }: ConfiguredService,
  count: () => number,
): DisruptionBudget {
  const { minAvailable } = getServiceSettings(spec);
  if (minAvailable === 0) return new DisruptionBudget();
  if (!isMember(spec.TaskTemplate)) return new DisruptionBudget(count() - minAvailable);
  // A task from before the service became a set is no part of the default majority, and may block a member's node.
  const isProtected = (task: Task): boolean =>
    isAvailable(task) && (isMember(task.spec) || minAvailableLabel in spec.Labels);
  // A new leader has no session with some nodes yet, and the previous leader's node has often failed.
  const isInDoubt = ({ nodeId }: Task): boolean =>
    nodeId !== undefined && view.node(nodeId)?.status.state === "unknown";
  const tasks = [...view.tasksOfService(id)];
  const uncounted = tasks.filter((task) => isAvailable(task) && (!isProtected(task) || isInDoubt(task)));
  const primaryIds = new Set(listIndispensablePrimaries(tasks, spec).map((task) => task.id));
  return new DisruptionBudget(
    count() - uncounted.length - minAvailable,
    (task) => isProtected(task) || primaryIds.has(task.id),
  );
}
