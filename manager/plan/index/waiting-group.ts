import type { NodeId, ServiceId, TaskId } from "../../../base/id.ts";
import { isSuccessor, type Task } from "../../../model/task/task.ts";
import type { Refusal } from "../../../scheduler/refusal.ts";

/** What the order of waiting tasks depends on. The rest of a task's row may be written anew while the task waits. */
export interface WaitingTask {
  readonly id: TaskId;
  readonly createdAt: number;
  readonly slot: number;
}

/** Tasks of one service and spec that wait for a node. The scheduler's filters run once for all of them. */
export class WaitingGroup {
  /** Each task's node is given, as for global services: the scheduler confirms or refuses it task by task. */
  readonly isPreassigned: boolean;
  /**
   * Of a preassigned group, the tasks to look at: new ones, and those whose node has changed since they were refused.
   */
  readonly open = new Set<TaskId>();
  /** Why no node takes the group's tasks. The scheduler skips the group until this may have changed. */
  refusal: Refusal | undefined;
  /** The group's placement has read volume rows, so it is repeated when volumes, nodes or services change. */
  dependsOnVolumes = false;
  /** All tasks of the group wait for their volumes. The scheduler skips the group until that may have changed. */
  isAwaitingVolumes = false;
  isBeingJudged = false;
  readonly #tasks = new Map<TaskId, WaitingTask>();
  /**
   * The tasks from `#next` on, oldest first. Tasks that have left the group are still in it, and are skipped when it is
   * read.
   */
  #ordered: WaitingTask[] = [];
  #next = 0;
  #isOrdered = true;

  readonly #key: GroupKey;

  /** Makes an empty group for tasks with this key. */
  constructor(key: GroupKey) {
    this.#key = key;
    this.isPreassigned = key.nodeId !== undefined;
  }

  get name(): string {
    const { serviceId, specVersion, predecessor = "" } = this.#key;
    return `${serviceId}/${specVersion}/${!this.isPreassigned}/${predecessor}`;
  }

  get serviceId(): ServiceId {
    return this.#key.serviceId;
  }

  /** Whether a task of the same service belongs to this group. */
  isFor(task: GroupKey): boolean {
    return isSameGroup(this.#key, task);
  }

  get size(): number {
    return this.#tasks.size;
  }

  put(task: Task): void {
    if (this.#tasks.has(task.id)) return;
    this.#tasks.set(task.id, waitingTaskOf(task));
    this.#isOrdered = false;
    if (this.isPreassigned) this.open.add(task.id);
  }

  delete(id: TaskId): void {
    this.#tasks.delete(id);
    this.open.delete(id);
  }

  first(): WaitingTask | undefined {
    this.#order();
    for (; this.#next < this.#ordered.length; this.#next += 1) {
      const task = this.#ordered[this.#next];
      if (task !== undefined && this.#tasks.has(task.id)) return task;
    }
    return undefined;
  }

  /** Tasks, oldest first. Removing one while iterating is safe; adding one is not. */
  *inOrder(): Generator<WaitingTask> {
    this.first();
    const ordered = this.#ordered;
    for (let at = this.#next; at < ordered.length; at += 1) {
      const task = ordered[at];
      if (task !== undefined && this.#tasks.has(task.id)) yield task;
    }
  }

  #order(): void {
    if (this.#isOrdered) return;
    this.#ordered = [...this.#tasks.values()].sort(byAge);
    this.#next = 0;
    this.#isOrdered = true;
  }
}

/** What the tasks of a group have in common. Their nodes may differ, but all have one or none has. */
interface GroupKey {
  readonly serviceId: ServiceId;
  readonly specVersion: number;
  readonly nodeId: NodeId | undefined;
  /** The task whose end this one waits for, if that makes it a group of its own: see isPlacedAlone. */
  readonly predecessor: TaskId | undefined;
}

export function groupKeyOf(task: Task): GroupKey {
  const { serviceId, specVersion, nodeId, startAfterTask } = task;
  return { serviceId, specVersion, nodeId, predecessor: isPlacedAlone(task) ? startAfterTask : undefined };
}

/**
 * Whether a task is a group of its own: its predecessor still runs, and what that holds on its node is free for this
 * task and for no other.
 */
export function isPlacedAlone(task: Task): boolean {
  return task.byUpdate === true && task.nodeId === undefined && isSuccessor(task);
}

/** Whether two tasks of one service belong to the same group. */
export function isSameGroup(left: GroupKey, right: GroupKey): boolean {
  if (left.specVersion !== right.specVersion || left.predecessor !== right.predecessor) return false;
  return (left.nodeId === undefined) === (right.nodeId === undefined);
}

export function waitingTaskOf({ id, meta, slot }: Task): WaitingTask {
  return { id, createdAt: meta.createdAt, slot };
}

/** Oldest first; of one age by slot, then by id. */
export function byAge(left: WaitingTask, right: WaitingTask): number {
  return left.createdAt - right.createdAt || left.slot - right.slot || (left.id < right.id ? -1 : 1);
}
