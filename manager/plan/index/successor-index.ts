import type { ServiceId, TaskId } from "../../../model/shared/id.ts";
import { isSuccessor, isTerminal, type Task } from "../../../model/task/task.ts";
import type { SuccessorPair } from "../../../scheduler/service-load.ts";

/**
 * Links each task to the successor that is waiting for the task to stop. The two tasks never run concurrently, so they
 * are counted as one task on their node. When either task changes, the planner uses this index to find the other task.
 */
export class SuccessorIndex {
  readonly #byPredecessor = new Map<TaskId, PredecessorEntry>();

  /** Call when a task is created, updated or deleted. `getTask` looks up the predecessor. */
  change(before: Task | undefined, after: Task | undefined, getTask: (id: TaskId) => Task | undefined): void {
    const id = (after ?? before)?.id;
    const own = id === undefined ? undefined : this.#byPredecessor.get(id);
    if (own !== undefined) own.predecessor = after;
    if (after !== undefined && isSuccessor(after)) this.#addSuccessor(after, after.startAfterTask, getTask);
    else if (before !== undefined && isSuccessor(before)) this.#removeSuccessor(before, before.startAfterTask);
  }

  get isEmpty(): boolean {
    return this.#byPredecessor.size === 0;
  }

  /** Returns the pairs in which the task is the predecessor or the successor. */
  of(task: Task): readonly SuccessorPair[] {
    if (this.#byPredecessor.size === 0) return [];
    const { id, startAfterTask } = task;
    const before = startAfterTask === undefined ? undefined : this.#getPair(startAfterTask);
    const after = this.#getPair(id);
    return [before, after].filter((pair) => pair !== undefined);
  }

  ofService(id: ServiceId): readonly SuccessorPair[] {
    return [...this.#byPredecessor.keys()]
      .flatMap((key) => this.#getPair(key) ?? [])
      .filter(({ predecessor }) => predecessor.serviceId === id);
  }

  /**
   * Returns the task and its successor. If several tasks are waiting for the same predecessor, the task with the lowest
   * ID is treated as the successor.
   */
  #getPair(id: TaskId): SuccessorPair | undefined {
    const succession = this.#byPredecessor.get(id);
    if (succession?.predecessor === undefined || isTerminal(succession.predecessor)) return undefined;
    const { predecessor, waiting } = succession;
    const successor = [...waiting.values()].reduce((first, task) => (task.id < first.id ? task : first));
    return { predecessor, successor };
  }

  #addSuccessor(task: Task, id: TaskId, getTask: (id: TaskId) => Task | undefined): void {
    const known = this.#byPredecessor.get(id);
    const succession = known ?? { predecessor: getTask(id), waiting: new Map<TaskId, Task>() };
    succession.waiting.set(task.id, task);
    if (known === undefined) this.#byPredecessor.set(id, succession);
  }

  #removeSuccessor(task: Task, id: TaskId): void {
    const succession = this.#byPredecessor.get(id);
    succession?.waiting.delete(task.id);
    if (succession?.waiting.size === 0) this.#byPredecessor.delete(id);
  }
}

interface PredecessorEntry {
  predecessor: Task | undefined;
  /** The successors that wait for this predecessor. Never empty. */
  readonly waiting: Map<TaskId, Task>;
}
