import type { Change } from "../../model/cluster/view.ts";
import type { Task } from "../../model/task/task.ts";

/** The task fields that determine the size of its row. A task that has not been created yet has no status. */
export type TaskSizeFields = Pick<Task, "spec" | "ports"> & {
  readonly [Field in "serviceLabels" | "status" | "restart" | "genericResources"]?: Task[Field] | undefined;
};

/**
 * Estimates the size of a growing Raft entry. Encoding thousands of task rows just to measure them would be too slow.
 */
export class EntrySize {
  #bytes = 0;
  /**
   * A Raft entry stores each combination of spec and service labels only once, no matter how many tasks share that
   * combination.
   */
  readonly #shared = new Map<Task["spec"], TaskSizeFields["serviceLabels"]>();

  get bytes(): number {
    return this.#bytes;
  }

  add(change: Change): void {
    if (change.row === undefined) this.#bytes += dropBytes;
    else if (change.table === "task") this.addTask(change.row);
    else this.addBytes(countJsonBytes(change.row));
  }

  /** Tolerates missing fields, because a corrupt row must not stop the planning cycle. */
  addTask({ spec, serviceLabels, ports = [], status, restart, genericResources = [] }: TaskSizeFields): void {
    if (!this.#shared.has(spec) || this.#shared.get(spec) !== serviceLabels) {
      this.#shared.set(spec, serviceLabels);
      this.#bytes += countJsonBytes(spec) + countJsonBytes(serviceLabels);
    }
    this.#bytes +=
      taskBytes + countTextBytes(status?.message) + countTextBytes(status?.error) + countTextBytes(restart?.error);
    this.#bytes += (genericResources.length + (status?.hostPorts?.length ?? 0)) * itemBytes;
    for (const { Name } of ports) this.#bytes += itemBytes + countTextBytes(Name);
    // Each task's row has its own copy of the aliases and driver options.
    if (spec?.Networks !== undefined)
      this.#bytes += spec.Networks.length * attachmentBytes + countJsonBytes(spec.Networks);
  }

  addBytes(bytes: number): void {
    this.#bytes += bytes;
  }
}

const sizeCache = new WeakMap<object, number>();

/** Returns the JSON size of an immutable value in bytes. The result is cached per object. */
export function countJsonBytes(value: object | undefined): number {
  if (typeof value !== "object" || value === null) return 0;
  const bytes = sizeCache.get(value) ?? Buffer.byteLength(JSON.stringify(value));
  sizeCache.set(value, bytes);
  return bytes;
}

export function countTextBytes(text: string | undefined): number {
  return typeof text === "string" ? Buffer.byteLength(text) : 0;
}

/**
 * Practical upper bounds on encoded sizes, in bytes. `taskBytes` excludes the task's spec and strings, `itemBytes` is
 * for one port or generic resource, `attachmentBytes` is for one network attachment, and `dropBytes` is for one
 * deletion.
 */
const [taskBytes, itemBytes, attachmentBytes, dropBytes] = [670, 100, 160, 40];
