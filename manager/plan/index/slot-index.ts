import { isReplica } from "../../../model/release/hold.ts";
import type { NodeId, TaskId } from "../../../model/shared/id.ts";
import { getRun, isCommand } from "../../../model/task/role.ts";
import { isLive, isTerminal, type Task } from "../../../model/task/task.ts";

/** A slot number, or the node ID for a global service. */
export type SlotKey = number | NodeId;

/**
 * Tracks which replica slots of a large service must be reconciled. After one full reconciliation, a slot must be
 * reconciled again only if it has changed or has a waiting task.
 */
export class SlotIndex {
  /** The service's fingerprint at the last full reconciliation. Undefined if a full reconciliation is needed. */
  reconciledFingerprint: string | undefined;
  readonly #slots = new Map<SlotKey, SlotTasks>();
  readonly #dirtySlots = new Set<SlotKey>();
  /**
   * Slots with a task that is waiting for its start time or for its node. They are included in every reconciliation of
   * the service.
   */
  readonly #waitingSlots = new Set<SlotKey>();
  #filledCount = 0;

  constructor(tasks: Iterable<Task>) {
    for (const task of tasks) this.#countTask(task, 1);
    this.touchAll();
  }

  change(before: Task | undefined, after: Task | undefined): void {
    if (before !== undefined) this.#countTask(before, -1);
    if (after !== undefined) this.#countTask(after, 1);
    for (const task of [before, after]) if (task !== undefined) this.touch(getSlot(task));
  }

  /** Marks the slot as dirty. */
  touch(slot: SlotKey): void {
    this.#dirtySlots.add(slot);
  }

  touchAll(): void {
    for (const slot of this.#slots.keys()) this.#dirtySlots.add(slot);
  }

  /**
   * Marks all slots as clean, except for the slots in `held`. Each of those slots has a task that cannot be stopped yet
   * because of the disruption budget.
   */
  markClean(held: Iterable<SlotKey>): void {
    this.#dirtySlots.clear();
    for (const slot of held) this.#dirtySlots.add(slot);
  }

  /** Returns the slots to reconcile. */
  getDirtySlots(): ReadonlySet<SlotKey> {
    return new Set([...this.#dirtySlots, ...this.#waitingSlots]);
  }

  has(slot: SlotKey): boolean {
    return (this.#slots.get(slot)?.staying ?? 0) > 0;
  }

  /** The number of slots with a task that is not marked for removal. */
  get size(): number {
    return this.#filledCount;
  }

  tasksIn(slots: Iterable<SlotKey>): readonly TaskId[] {
    return [...slots].flatMap((slot) => [...(this.#slots.get(slot)?.ids ?? [])]);
  }

  #countTask(task: Task, by: 1 | -1): void {
    const key = getSlot(task);
    const slot = this.#slots.get(key) ?? { ids: new Set<TaskId>(), staying: 0, ready: 0, away: 0, here: 0 };
    const wasFilled = slot.staying > 0;
    if (by === 1) slot.ids.add(task.id);
    else slot.ids.delete(task.id);
    if (task.desiredState !== "remove" && isReplica(task)) slot.staying += by;
    if (isWaiting(task)) slot.ready += by;
    if (isLive(task) && task.away !== undefined && key === task.slot) slot.away += by;
    if (isLive(task) && task.away === undefined && isReplica(task)) slot.here += by;
    this.#filledCount += Number(slot.staying > 0) - Number(wasFilled);
    if (slot.ready > 0 || (slot.away > 0 && slot.here === 0)) this.#waitingSlots.add(key);
    else this.#waitingSlots.delete(key);
    if (slot.ids.size > 0) this.#slots.set(key, slot);
    else this.#slots.delete(key);
  }
}

/** Whether a task waits for its start time or for its node. */
function isWaiting(task: Task): boolean {
  const { desiredState, nodeId, status, away, replaces, startAfter } = task;
  if (getRun(task)?.expiresAt !== undefined) return desiredState !== "remove"; // The lease must be checked.
  // Always treat a task that runs a release command as waiting, because the command's timeout must be checked.
  if (isCommand(task)) return isLive(task);
  // The task terminated before it was started. Its slot is retried at `startAfter`.
  if (isTerminal(task)) return desiredState === "ready" && startAfter !== undefined;
  // This replacement task is on a down node, so the original task is still waiting to be replaced.
  if (away !== undefined && replaces?.reason === "evacuation") return true;
  return desiredState === "ready" || (nodeId !== undefined && status.state === "pending");
}

/** A slot's tasks, with counts by category. */
interface SlotTasks {
  readonly ids: Set<TaskId>;
  /** The number of replica tasks that are not marked for removal. */
  staying: number;
  ready: number;
  /**
   * The number of live tasks on down nodes. If the slot has no other live task, the slot may need a replacement task
   * later.
   */
  away: number;
  /** The number of live tasks on nodes that are not down. */
  here: number;
}

export function getSlot(task: Task): SlotKey {
  return task.slot === 0 && task.nodeId !== undefined ? task.nodeId : task.slot;
}
