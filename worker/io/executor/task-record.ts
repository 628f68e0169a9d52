import { assertPresent } from "../../../base/assert.ts";
import type { MonotonicTime } from "../../../base/clock.ts";
import { omit } from "../../../base/collections.ts";
import { isEngineError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { CoalescedJob } from "../../../base/io/coalesced-job.ts";
import { getConnectedContainerId } from "../../../model/labels/attachment.ts";
import type { TaskId } from "../../../model/shared/id.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import { isTerminal } from "../../../model/task/task.ts";
import type { ContainerStatus } from "../../container.ts";
import type { ContainerEvent, ContainerListing, Engine } from "../../engine/engine.ts";
import { label } from "../../naming.ts";
import type { TaskContext } from "../../step.ts";
import type { Log } from "../log.ts";

type RecordContext = Omit<TaskContext, "path" | "fullDisk" | "hasLeader" | "leaderlessSince">;

/** The executor's record of one task: its state and the action in progress. */
export class TaskRecord {
  readonly id: TaskId;
  context: RecordContext = { isUnassigned: false, imageReady: false, containerReady: false, reportedAt: 0 };
  /**
   * The version of the assignments that last changed this task. The task must wait until the data plane has applied
   * this version or a newer one.
   */
  version = 0;
  /** The ID of the task's container, if there is one. */
  containerId: string | undefined;
  /** Aborts the action in progress when the task should no longer run. */
  abortController: AbortController | undefined;
  failures = 0;
  failingSince: MonotonicTime | undefined;
  retryAt: MonotonicTime = 0;
  /** The last logged reason why the task is not restarted without a leader. */
  restartRefusal: string | undefined;
  readonly #inspections: CoalescedJob;
  readonly #hasEngineStopped: () => Promise<boolean>;
  /**
   * The engine event that the worker's last action on this container is expected to cause. The field is cleared when
   * the event arrives.
   */
  #expectedEvent: ContainerEvent["action"] | undefined;
  #timer: NodeJS.Timeout | undefined;

  /** `hasEngineStopped` is called when the container is found to have exited. */
  constructor(id: TaskId, engine: Engine, log: Log, hasEngineStopped = async (): Promise<boolean> => false) {
    this.id = id;
    this.#hasEngineStopped = hasEngineStopped;
    this.#inspections = new CoalescedJob(() => this.#refreshContainer(engine, log));
  }

  update(context: Partial<RecordContext>): void {
    this.context = { ...this.context, ...context };
  }

  /**
   * Inspects the task's container. Inspections are serialized, so that an older response never replaces a newer one.
   */
  refresh(): Promise<void> {
    return this.#inspections.request();
  }

  /** Waits for an engine call, and records which event the call is expected to cause. */
  async expectEvent(event: ContainerEvent["action"], call: Promise<void>): Promise<void> {
    this.#expectedEvent = event;
    try {
      await call;
    } catch (error) {
      this.#expectedEvent = undefined;
      throw error;
    }
  }

  /**
   * Returns true if the worker's own action caused the event. In that case, the container does not need to be
   * inspected.
   */
  isExpected(event: ContainerEvent["action"]): boolean {
    const isExpected = this.#expectedEvent === event;
    // Also clear the expected event when the container exits. A later start event would mean that a user started the
    // container.
    if (isExpected || event === "die") this.#expectedEvent = undefined;
    return isExpected;
  }

  /** Records a container that has been created but not inspected yet. */
  markCreated(container: ContainerStatus): void {
    this.containerId = container.id;
    this.update({ container, containerReady: true });
  }

  /** Records that the container has been removed. The result of any inspection in progress is ignored. */
  markRemoved(): void {
    this.containerId = undefined;
    const { container: _, ...rest } = this.context;
    this.context = rest;
  }

  /** Discards the state of the container's previous run. */
  markRestarted(): void {
    this.context = omit(this.context, [
      "stop",
      "listens",
      "startedAt",
      "resumedAt",
      "portCheck",
      "wasInterrupted",
      "healthProbe",
      "runningAt",
    ]);
    this.restartRefusal = undefined;
  }

  item(): TaskItem {
    return assertPresent(this.context.item, "the assignment of an active task");
  }

  requireContainer(): string {
    return assertPresent(this.containerId, "the task's container ID");
  }

  markSucceeded(): void {
    this.failures = 0;
    this.failingSince = undefined;
    this.retryAt = 0;
  }

  markFailed(now: MonotonicTime, delayMs: number): void {
    this.failures += 1;
    this.failingSince ??= now;
    this.retryAt = now + delayMs;
  }

  wakeAfter(ms: number, wake: () => void): void {
    this.cancelTimer();
    if (ms < maxTimerMs) this.#timer = setTimeout(wake, Math.max(0, ms));
  }

  cancelTimer(): void {
    clearTimeout(this.#timer);
  }

  async #refreshContainer(engine: Engine, log: Log): Promise<void> {
    const id = this.containerId;
    const status = id === undefined ? undefined : await this.#inspect(id, engine, log);
    const wasInterrupted = status?.state === "exited" && this.#shouldBeRunning() && (await this.#hasEngineStopped());
    if (this.containerId !== id) return; // The container was replaced during the inspection, so discard the result. The new container is inspected separately.
    if (status === undefined) this.containerId = undefined;
    if (wasInterrupted) this.update({ wasInterrupted });
    else if (status?.state === "running") this.context = omit(this.context, ["wasInterrupted"]);
    const { container: _, ...rest } = this.context;
    this.context = status === undefined ? rest : { ...rest, container: status };
  }

  #shouldBeRunning(): boolean {
    const { item, report, stop } = this.context;
    return item !== undefined && stop === undefined && (report === undefined || !isTerminal({ status: report }));
  }

  /**
   * Inspects the container. There are two cases in which the engine lists a container but cannot inspect it:
   * - A power loss has damaged the container. It is then treated as exited, unless the list shows it as running.
   * - The request times out because the container is blocked, for example on an unreachable volume server.
   */
  async #inspect(id: string, engine: Engine, log: Log): Promise<ContainerStatus | undefined> {
    try {
      return await engine.inspect(id);
    } catch (error) {
      // This call throws if the engine itself is unavailable.
      const listedContainer = (await engine.list(label.managed)).find((one) => one.id === id);
      // A container that was attached with `docker network connect` has no Skein label, so it is not in the list.
      // Assume that the container still exists, so that it keeps its addresses.
      if (this.context.item !== undefined && getConnectedContainerId(this.context.item.spec) === id)
        return this.context.container ?? toContainerStatus({ id, labels: {}, state: "created", health: "none" });
      if (listedContainer === undefined) return undefined;
      const reason = getErrorMessage(error);
      const isBusy = isEngineError(error, "away");
      if (listedContainer.state !== "running" && !isBusy)
        return { ...toContainerStatus(listedContainer), state: "exited", error: reason };
      log("warn", "failed to inspect container", { task: this.id, state: listedContainer.state, reason });
      const { container } = this.context;
      // Keep the last known running state. If the container has exited, its exit code is reported once it can be
      // inspected.
      return container?.state === "running" ? container : { ...toContainerStatus(listedContainer), error: reason };
    }
  }
}

/** Builds a minimal container status from an entry in the engine's list. */
export function toContainerStatus(listedContainer: ContainerListing): ContainerStatus {
  return {
    ...listedContainer,
    name: "",
    pid: 0,
    exitCode: 0,
    error: "",
    outOfMemory: false,
    stopSignal: "SIGTERM",
    tty: false,
  };
}

/**
 * The maximum delay that setTimeout supports. Longer waits do not use a timer, because some other event will cause the
 * task to be processed sooner.
 */
const maxTimerMs = 2 ** 31;
