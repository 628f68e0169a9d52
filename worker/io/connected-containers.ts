import type { Assignments, TaskItem } from "../../model/assignment.ts";
import { connectedContainer } from "../../model/attachment-label.ts";
import type { Engine } from "../engine/engine.ts";
import type { TaskRecord } from "./task-record.ts";

/**
 * Watches the containers that `docker network connect` has put on networks of the swarm. They have no label of Skein's,
 * so the watcher gets none of their events.
 */
export class ConnectedContainers {
  readonly #engine: Engine;
  readonly #look: (record: TaskRecord) => Promise<void>;
  readonly #signal: AbortSignal;
  readonly #watches = new Map<TaskRecord, AbortController>();

  constructor(engine: Engine, look: (record: TaskRecord) => Promise<void>, signal: AbortSignal) {
    this.#engine = engine;
    this.#look = look;
    this.#signal = signal;
  }

  /** Does nothing for the task of any other container. */
  watch(record: TaskRecord): void {
    const id = connectedContainer(record.item().spec);
    if (id === undefined || this.#watches.has(record)) return;
    const watch = new AbortController();
    this.#watches.set(record, watch);
    record.containerId = id;
    this.#look(record)
      .then(() => this.#engine.untilRemoved?.(id, AbortSignal.any([watch.signal, this.#signal])))
      .then(() => this.#look(record))
      .catch(() => {}); // The watcher's regular check inspects every known container that is not in its list.
  }

  forget(record: TaskRecord): void {
    this.#watches.get(record)?.abort();
    this.#watches.delete(record);
  }
}

/** Whether the task is on these networks and no others. Each is given by its name or the start of its id. */
export function isOnExactly({ attachments }: TaskItem, targets: readonly string[], assignments: Assignments): boolean {
  const networks = attachments
    .map(({ networkId }) => assignments.get(`network/${networkId}`))
    .filter((item) => item?.kind === "network");
  const has = (target: string): boolean =>
    networks.some(({ id, name }) => id.startsWith(target) || name.toLowerCase() === target.toLowerCase());
  return attachments.length === targets.length && targets.every(has);
}
