import { wait } from "../../../base/io/wait.ts";
import { getConnectedContainerId } from "../../../model/labels/attachment.ts";
import type { Assignments, TaskItem } from "../../../model/task/assignment.ts";
import type { StandaloneContainer } from "../../../model/task/attached-task.ts";
import type { Engine } from "../../engine/engine.ts";
import type { TaskRecord } from "../executor/task-record.ts";

const reconnectDelayMs = 2_000;

/**
 * Watches containers that were attached to swarm networks with `docker network connect`. These containers have no Skein
 * label, so the main watcher does not receive their events.
 */
export class ConnectedContainerWatcher {
  readonly #engine: Engine;
  readonly #inspect: (record: TaskRecord) => Promise<void>;
  readonly #signal: AbortSignal;
  readonly #watches = new Map<TaskRecord, AbortController>();

  constructor(engine: Engine, inspect: (record: TaskRecord) => Promise<void>, signal: AbortSignal) {
    this.#engine = engine;
    this.#inspect = inspect;
    this.#signal = signal;
  }

  /**
   * Starts watching the task's container. Does nothing unless the container was attached with `docker network connect`.
   */
  watch(record: TaskRecord): void {
    const id = getConnectedContainerId(record.item().spec);
    if (id === undefined || this.#watches.has(record)) return;
    const watch = new AbortController();
    this.#watches.set(record, watch);
    record.containerId = id;
    const signal = AbortSignal.any([watch.signal, this.#signal]);
    this.#follow(record, id, signal).catch(() => {}); // Ignore the rejection, which only means that the signal was aborted.
  }

  async #follow(record: TaskRecord, id: string, signal: AbortSignal): Promise<void> {
    for (;;) {
      const attempt = new AbortController();
      try {
        // The stream is opened before the inspection, so that no change is missed.
        const events = await this.#engine.containerEvents?.(id, AbortSignal.any([signal, attempt.signal]));
        await this.#inspect(record);
        if (events === undefined) return;
        for await (const _ of events) await this.#inspect(record);
      } catch {
        // The engine is restarting. The main container watcher logs the outage.
      } finally {
        attempt.abort();
      }
      await wait(reconnectDelayMs, signal);
    }
  }

  unwatch(record: TaskRecord): void {
    this.#watches.get(record)?.abort();
    this.#watches.delete(record);
  }
}

/** Returns true if the task represents the given standalone container, unless the task is being removed. */
export function isTaskForContainer({ id, spec, desiredState }: TaskItem, container: StandaloneContainer): boolean {
  if (spec.Runtime !== "attachment" || desiredState !== "running") return false;
  return id === container.taskId || getConnectedContainerId(spec) === container.id;
}

/**
 * Describes a change to a standalone container's task. The leader has committed the change, and the caller is waiting
 * for it to reach this node.
 */
export interface AwaitedChange {
  /** All networks of the task. Each network is given by its name or an ID prefix. */
  readonly targets: readonly string[];
  /** The minimum number of published ports that the task has after the change. */
  readonly portCount: number;
}

export function includesAwaitedChange(
  { attachments, ports }: TaskItem,
  { targets, portCount }: AwaitedChange,
  assignments: Assignments,
): boolean {
  const networks = attachments
    .map(({ networkId }) => assignments.get(`network/${networkId}`))
    .filter((item) => item?.kind === "network");
  const has = (target: string): boolean =>
    networks.some(({ id, name }) => id.startsWith(target) || name.toLowerCase() === target.toLowerCase());
  return ports.length >= portCount && attachments.length === targets.length && targets.every(has);
}
