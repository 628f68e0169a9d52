import type { NodeId, ServiceId, TaskId } from "../../../model/shared/id.ts";
import { isUpdateStep } from "../../../model/task/origin.ts";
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
   * The tasks that still have to be evaluated: new tasks, and rejected tasks whose node has changed since the
   * rejection. Used only if `isPreassigned` is true.
   */
  readonly open = new Set<TaskId>();
  /**
   * The reason why no node can run the group's tasks. The scheduler skips the group until something changes that could
   * resolve this reason.
   */
  failure: PlacementFailure | undefined;
  /**
   * True if the group's placement depends on the location of volumes. Placement must then be retried when volumes,
   * nodes or services change.
   */
  dependsOnVolumes = false;
  /**
   * True if all tasks in the group are waiting for their volumes. The scheduler skips the group until something changes
   * that could end the wait.
   */
  isAwaitingVolumes = false;
  isBeingPlaced = false;
  readonly #tasks = new Map<TaskId, WaitingTask>();
  /**
   * The tasks, oldest first. Entries before index `#nextIndex` are obsolete. A task that is removed from the group
   * stays in the array, and readers skip it.
   */
  #sortedTasks: WaitingTask[] = [];
  #nextIndex = 0;
  #isSorted = true;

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

  /** Whether a task with this key belongs to this group. The task must be of the same service. */
  matchesKey(task: GroupKey): boolean {
    return isSameGroup(this.#key, task);
  }

  get size(): number {
    return this.#tasks.size;
  }

  put(task: Task): void {
    if (this.#tasks.has(task.id)) return;
    this.#tasks.set(task.id, getWaitingTask(task));
    this.#isSorted = false;
    if (this.isPreassigned) this.open.add(task.id);
  }

  delete(id: TaskId): void {
    this.#tasks.delete(id);
    this.open.delete(id);
  }

  first(): WaitingTask | undefined {
    this.#sortTasks();
    for (; this.#nextIndex < this.#sortedTasks.length; this.#nextIndex += 1) {
      const task = this.#sortedTasks[this.#nextIndex];
      if (task !== undefined && this.#tasks.has(task.id)) return task;
    }
    return undefined;
  }

  /** Iterates over the tasks, oldest first. Removing a task during iteration is safe, but adding a task is not. */
  *inOrder(): Generator<WaitingTask> {
    this.first();
    const ordered = this.#sortedTasks;
    for (let at = this.#nextIndex; at < ordered.length; at += 1) {
      const task = ordered[at];
      if (task !== undefined && this.#tasks.has(task.id)) yield task;
    }
  }

  #sortTasks(): void {
    if (this.#isSorted) return;
    this.#sortedTasks = [...this.#tasks.values()].sort(byAge);
    this.#nextIndex = 0;
    this.#isSorted = true;
  }
}

/**
 * The fields that all tasks of a group have in common. The tasks may be on different nodes, but either every task has a
 * node or no task has a node.
 */
interface GroupKey {
  readonly serviceId: ServiceId;
  readonly specVersion: number;
  readonly nodeId: NodeId | undefined;
  /** Set only for a task that is scheduled individually: the ID of its predecessor, or of the one-off task itself. */
  readonly predecessor: TaskId | undefined;
}

export function getGroupKey(task: Task): GroupKey {
  const { serviceId, specVersion, nodeId, startAfterTask } = task;
  // Each one-off task has its own spec, so it needs its own group.
  if (task.role.kind === "run") return { serviceId, specVersion, nodeId, predecessor: task.id };
  return { serviceId, specVersion, nodeId, predecessor: isPlacedAlone(task) ? startAfterTask : undefined };
}

/**
 * Whether a task must be scheduled individually rather than in a group. This is true for a successor that an update
 * created. A successor may use the resources of its running predecessor, but the other tasks in a group may not.
 */
export function isPlacedAlone(task: Task): boolean {
  return isUpdateStep(task) && task.nodeId === undefined && isSuccessor(task);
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
