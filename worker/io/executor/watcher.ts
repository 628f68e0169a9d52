import { backoffDelay, withJitter } from "../../../base/backoff.ts";
import type { Clock, Random } from "../../../base/clock.ts";
import { isEngineError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { CoalescedJob } from "../../../base/io/coalesced-job.ts";
import { waitCoalesced } from "../../../base/io/coalesced-wait.ts";
import { wait } from "../../../base/io/wait.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import type { NodeId, TaskId } from "../../../model/shared/id.ts";
import { asId } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import type { ContainerStatus } from "../../container.ts";
import type { ContainerEvent, ContainerListing, Engine } from "../../engine/engine.ts";
import { getAttachmentTaskId, label } from "../../naming.ts";
import type { Log } from "../log.ts";
import { Semaphore } from "./semaphore.ts";
import { type TaskRecord, toContainerStatus } from "./task-record.ts";

/** The worker's task records, and the callbacks that the watcher calls when it detects changes. */
interface ContainerWatcherCallbacks {
  records(): Iterable<TaskRecord>;
  /** Returns the task's record, or undefined for an unknown task. */
  findRecord(id: TaskId): TaskRecord | undefined;
  /**
   * Returns the task's record. For an unknown task, creates a record so that the task's container will be removed.
   * Records for unknown tasks are created only after a leader has sent the complete assignments.
   */
  ensureRecord(id: TaskId): TaskRecord | undefined;
  inspect(record: TaskRecord): Promise<void>;
  /** Called when all containers have been checked. See `Engine.identifyRun`. */
  onSynced(engineRun: string): void;
  /** Called each time the engine responds to the periodic ping. */
  onPing?(): void;
  /** Called with the result of each attempt to reach the engine. */
  onAvailability?(isAvailable: boolean): void;
  /**
   * Called when the engine has been unavailable for a long time. It is called repeatedly until the engine is back and
   * `onSynced` has been called.
   */
  onLost(reason: string): void;
}

export interface WatcherOptions {
  readonly nodeId: NodeId;
  readonly engine: Engine;
  readonly target: ContainerWatcherCallbacks;
  readonly clock: Pick<Clock, "monotonic">;
  readonly random: Random;
  readonly log: Log;
  readonly signal: AbortSignal;
}

/**
 * The interval between full checks of all containers. These checks are needed because the engine can silently drop
 * events.
 */
const relistIntervalMs = 15_000;
/**
 * An idle node checks its containers less often, because engines drop events only during bursts. A node becomes idle
 * after `after` checks without an event. It then runs a check only once per `every` intervals.
 */
const idleCheckSchedule = { after: 2, every: 4 } as const;
/** The delay adds to the downtime of every task after a restart of the engine. */
const retryMs = { first: 100, max: 400 } as const;
/** How often the engine is pinged. The event stream cannot detect a hanging engine, because the stream stays open. */
const pingIntervalMs = 5_000;
/**
 * If the engine has been unavailable for this long, the node is reported as down, because its containers may be dead
 * and new tasks cannot start. An engine restart takes only a few seconds, so it does not trigger this timeout.
 */
const engineDownTimeoutMs = 20_000;

/** Tracks the state of task containers through engine events and periodic full checks. */
export class ContainerWatcher {
  readonly #options: WatcherOptions;
  readonly #syncJob = new CoalescedJob(() => this.#checkAllContainers());
  /** Limits concurrent container inspections. If an inspection hangs, it blocks the other inspections only briefly. */
  readonly #inspections = new Semaphore(limits.workerParallelMax);
  /** The number of consecutive failures. */
  #failures = 0;
  #lastResponseAt: number;
  /** The number of check intervals that have passed since the last engine event, whether or not a check ran in them. */
  #checksSinceLastEvent = 0;

  constructor(options: WatcherOptions) {
    this.#options = options;
    this.#lastResponseAt = options.clock.monotonic();
  }

  /** Watches until the signal aborts. Reconnects whenever the engine becomes unavailable. */
  async run(): Promise<void> {
    const { signal, random } = this.#options;
    while (!signal.aborted) {
      const attempt = new AbortController();
      try {
        await this.#watch(AbortSignal.any([signal, attempt.signal]));
      } catch (error) {
        if (signal.aborted) return;
        this.#recordFailure(error);
      } finally {
        attempt.abort();
      }
      const delayMs = withJitter(backoffDelay(retryMs, this.#failures), random.fraction());
      this.#failures += 1;
      await wait(delayMs, signal).catch(() => undefined); // The wait rejects only when the worker stops. The loop then ends anyway, so ignore the error.
    }
  }

  /** True if a call to the engine has failed and the engine has not responded since then. */
  get isWaiting(): boolean {
    return this.#failures > 0;
  }

  /** Checks all containers. Throws EngineError. */
  sync(): Promise<void> {
    return this.#syncJob.request();
  }

  async #watch(signal: AbortSignal): Promise<void> {
    // Open the event stream before checking the containers. A change between these two steps is then seen twice instead
    // of being missed.
    const events = await this.#options.engine.events(label.managed, signal);
    await this.sync();
    this.#recordSuccess();
    await Promise.all([this.#followEvents(events), this.#relist(signal), this.#pingPeriodically(signal)]);
  }

  #recordSuccess(): void {
    this.#failures = 0;
    this.#options.target.onAvailability?.(true);
    this.#lastResponseAt = this.#options.clock.monotonic();
  }

  #recordFailure(error: unknown): void {
    const { target, clock, log } = this.#options;
    const reason = getErrorMessage(error);
    const isUnavailable = isEngineError(error, "away");
    target.onAvailability?.(!isUnavailable);
    if (this.#failures === 0)
      log("warn", isUnavailable ? "Docker Engine is unavailable" : "unexpected response from Docker Engine", {
        reason,
      });
    // Do not report the engine as unavailable on the first failure, even if its last response was long ago. The host
    // may simply have been suspended in the meantime.
    else if (clock.monotonic() - this.#lastResponseAt >= engineDownTimeoutMs)
      target.onLost(`Docker Engine is unavailable: ${reason}`);
  }

  async #pingPeriodically(signal: AbortSignal): Promise<void> {
    for (;;) {
      await waitCoalesced(pingIntervalMs, signal);
      await this.#options.engine.ping();
      this.#recordSuccess();
      this.#options.target.onPing?.();
    }
  }

  async #followEvents(events: AsyncIterable<ContainerEvent>): Promise<void> {
    const { promise: failure, reject } = Promise.withResolvers<never>();
    const read = async (): Promise<void> => {
      for await (const { containerId, action, labels } of events) {
        this.#checksSinceLastEvent = 0;
        // Do not create a task record for a container that has just been destroyed.
        const record = this.#findRecordByLabels(labels, action === "destroy");
        if (record === undefined || (record.containerId ?? containerId) !== containerId) continue;
        if (record.isExpected(action)) continue;
        record.containerId = containerId;
        this.#inspections.run(() => this.#options.target.inspect(record)).catch(reject);
      }
    };
    await Promise.race([read(), failure]);
  }

  async #relist(signal: AbortSignal): Promise<void> {
    this.#checksSinceLastEvent = 0;
    for (;;) {
      await wait(relistIntervalMs, signal);
      this.#checksSinceLastEvent += 1;
      const skippableChecks = this.#checksSinceLastEvent - idleCheckSchedule.after;
      if (skippableChecks <= 0 || skippableChecks % idleCheckSchedule.every === 0) await this.sync();
    }
  }

  async #checkAllContainers(): Promise<void> {
    const { engine, target } = this.#options;
    const engineRun = await engine.identifyRun();
    const seenRecords = new Set<TaskRecord>();
    const changedRecords = new Set<TaskRecord>();
    for (const listed of await engine.list(label.managed)) {
      const record = this.#findRecordByLabels(listed.labels);
      if (record === undefined) continue;
      seenRecords.add(record);
      const { container } = record.context;
      record.containerId ??= listed.id;
      // Do not inspect a container that has not been started yet, because `inspect` blocks if the container hangs while
      // starting. The container's list entry already has all the needed details.
      if (container === undefined && listed.state === "created")
        record.update({ container: toContainerStatus(listed) });
      else if (!isUnchanged(container, listed)) changedRecords.add(record);
    }
    for (const record of target.records()) {
      if (!seenRecords.has(record) && record.containerId !== undefined) changedRecords.add(record);
    }
    await Promise.all([...changedRecords].map((record) => this.#inspections.run(() => record.refresh())));
    target.onSynced(engineRun);
  }

  #findRecordByLabels(labels: Labels, isGone = false): TaskRecord | undefined {
    const attachment = getAttachmentTaskId(labels);
    if (attachment !== undefined) return this.#options.target.findRecord(asId(attachment));
    const taskId = labels[label.taskId];
    if (taskId === undefined || labels[label.nodeId] !== this.#options.nodeId) return undefined;
    const { target } = this.#options;
    return isGone ? target.findRecord(asId(taskId)) : target.ensureRecord(asId(taskId));
  }
}

/**
 * Returns true if the container has not changed since its last inspection. A running container with PID 0 is treated as
 * changed, because PID 0 means that the last inspection timed out.
 */
function isUnchanged(known: ContainerStatus | undefined, { id, state, health }: ContainerListing): boolean {
  if (known?.id !== id || known.state !== state) return false;
  return state !== "running" || (known.health === health && known.pid > 0);
}
