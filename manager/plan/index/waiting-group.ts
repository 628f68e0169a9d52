import type { NodeId, ServiceId, TaskId } from "../../../base/id.ts";
import { isSuccessor, type Task } from "../../../model/task/task.ts";
import type { PlacementFailure } from "../../../scheduler/placement-failure.ts";

/** The fields that determine the order of pending tasks. Other task fields may change while the task is pending. */
export interface WaitingTask {
  readonly id: TaskId;
  readonly createdAt: number;
  readonly slot: number;
}

/** Pending tasks with the same service and spec. The scheduler's filters run once for the whole group. */
export class WaitingGroup {
  /**
   * True if each task already has a node, as in a global service. The scheduler then accepts or rejects each task
   * individually.
   */
  readonly isPreassigned: boolean;
  /**
   * In a preassigned group, the tasks to evaluate: new tasks, and tasks whose node changed since they were rejected.
   */
  readonly open = new Set<TaskId>();
  /** Why no node can run the group's tasks. The scheduler skips the group until this may have changed. */
  failure: PlacementFailure | undefined;
  /** True if the group's placement read volume rows, so it must be retried when volumes, nodes or services change. */
  dependsOnVolumes = false;
  /**
   * True if all tasks in the group are waiting for their volumes. The scheduler skips the group until that may have
   * changed.
   */
  isAwaitingVolumes = false;
  isBeingPlaced = false;
  readonly #tasks = new Map<TaskId, WaitingTask>();
  /**
   * The tasks from index `#next` onwards, oldest first. Tasks that left the group remain in the array and are skipped
   * on read.
   */
  #ordered: WaitingTask[] = [];
  #next = 0;
  #isOrdered = true;

  readonly #key: GroupKey;

  /** Creates an empty group for tasks with this key. */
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
    this.#tasks.set(task.id, getWaitingTask(task));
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

  /** Iterates over the tasks, oldest first. Removing a task during iteration is safe, but adding a task is not. */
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

/** The fields that a group's tasks share. Their nodes may differ, but either all tasks have a node or none do. */
interface GroupKey {
  readonly serviceId: ServiceId;
  readonly specVersion: number;
  readonly nodeId: NodeId | undefined;
  /** The task's predecessor, if the task forms its own group (see isPlacedAlone). */
  readonly predecessor: TaskId | undefined;
}

export function getGroupKey(task: Task): GroupKey {
  const { serviceId, specVersion, nodeId, startAfterTask } = task;
  return { serviceId, specVersion, nodeId, predecessor: isPlacedAlone(task) ? startAfterTask : undefined };
}

/** Whether a task forms its own group, because its running predecessor's resources are available only to this task. */
export function isPlacedAlone(task: Task): boolean {
  return task.byUpdate === true && task.nodeId === undefined && isSuccessor(task);
}

/** Whether two tasks of one service belong to the same group. */
export function isSameGroup(left: GroupKey, right: GroupKey): boolean {
  if (left.specVersion !== right.specVersion || left.predecessor !== right.predecessor) return false;
  return (left.nodeId === undefined) === (right.nodeId === undefined);
}

export function getWaitingTask({ id, meta, slot }: Task): WaitingTask {
  return { id, createdAt: meta.createdAt, slot };
}

/** Orders by age (oldest first), then by slot, then by ID. */
export function byAge(left: WaitingTask, right: WaitingTask): number {
  return left.createdAt - right.createdAt || left.slot - right.slot || (left.id < right.id ? -1 : 1);
}
