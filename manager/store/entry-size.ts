import type { Change } from "../../model/cluster/view.ts";
import type { Task } from "../../model/task/task.ts";

/** The fields of a task that decide the size of its row. A task that is not created yet has no status. */
export type SizedTask = Pick<Task, "spec" | "ports"> & {
  readonly [Field in "serviceLabels" | "status" | "restart" | "genericResources"]?: Task[Field] | undefined;
};

/** Estimates the bytes of a Raft entry while it grows. Encoding thousands of task rows only to measure them would take too long. */
export class EntrySize {
  #bytes = 0;
  /** An entry holds each pair of spec and labels once, however many tasks have the pair. */
  readonly #shared = new Map<Task["spec"], SizedTask["serviceLabels"]>();

  get bytes(): number {
    return this.#bytes;
  }

  add(change: Change): void {
    if (change.row === undefined) this.#bytes += dropBytes;
    else if (change.table === "task") this.addTask(change.row);
    else this.addBytes(jsonBytes(change.row));
  }

  /** Tolerates missing fields, as rows of older versions may have. */
  addTask({ spec, serviceLabels, ports = [], status, restart, genericResources = [] }: SizedTask): void {
    if (!this.#shared.has(spec) || this.#shared.get(spec) !== serviceLabels) {
      this.#shared.set(spec, serviceLabels);
      this.#bytes += jsonBytes(spec) + jsonBytes(serviceLabels);
    }
    this.#bytes += taskBytes + textBytes(status?.message) + textBytes(status?.error) + textBytes(restart?.error);
    this.#bytes += (genericResources.length + (status?.hostPorts?.length ?? 0)) * itemBytes;
    for (const { Name } of ports) this.#bytes += itemBytes + textBytes(Name);
    // Each task's row has its own copy of the aliases and driver options.
    if (spec?.Networks !== undefined) this.#bytes += spec.Networks.length * attachmentBytes + jsonBytes(spec.Networks);
  }

  addBytes(bytes: number): void {
    this.#bytes += bytes;
  }
}

const measured = new WeakMap<object, number>();

/** The bytes of an immutable value as JSON. Each object is measured once. */
export function jsonBytes(value: object | undefined): number {
  if (typeof value !== "object" || value === null) return 0;
  const bytes = measured.get(value) ?? Buffer.byteLength(JSON.stringify(value));
  measured.set(value, bytes);
  return bytes;
}

export function textBytes(text: string | undefined): number {
  return typeof text === "string" ? Buffer.byteLength(text) : 0;
}

/** Upper bounds in practice: a task's row without its spec and texts, a port or generic resource, a network attachment, a deletion. */
const [taskBytes, itemBytes, attachmentBytes, dropBytes] = [670, 100, 160, 40];
