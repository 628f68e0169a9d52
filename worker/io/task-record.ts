import { assertPresent } from "../../base/assert.ts";
import type { MonotonicTime } from "../../base/clock.ts";
import { isEngineError } from "../../base/docker/error.ts";
import { getErrorMessage } from "../../base/error.ts";
import type { TaskId } from "../../base/id.ts";
import { CoalescedJob } from "../../base/io/coalesced-job.ts";
import { getConnectedContainerId } from "../../model/labels/attachment.ts";
import type { TaskItem } from "../../model/task/assignment.ts";
import type { ContainerStatus } from "../container.ts";
import type { ContainerEvent, ContainerListing, Engine } from "../engine/engine.ts";
import { label } from "../naming.ts";
import type { TaskFacts } from "../step.ts";
import type { Log } from "./log.ts";

type Facts = Omit<TaskFacts, "path">;

/** The executor's record of one task: its facts, and the action in progress. */
export class TaskRecord {
  readonly id: TaskId;
  facts: Facts = { gone: false, imageReady: false, containerReady: false, reportedAt: 0 };
  /**
   * The version of the assignments that last changed the task. The data path must have applied at least this version.
   */
  version = 0;
  /** The id of the task's container, if there is one. */
  containerId: string | undefined;
  /** Aborts the action in progress when the task is not wanted any more. */
  effort: AbortController | undefined;
  failures = 0;
  failingSince: MonotonicTime | undefined;
  retryAt: MonotonicTime = 0;
  readonly #looks: CoalescedJob;
  /** The event that this node's last action causes, until it has come. */
  #expected: ContainerEvent["action"] | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(id: TaskId, engine: Engine, log: Log) {
    this.id = id;
    this.#looks = new CoalescedJob(() => this.#look(engine, log));
  }

  learn(facts: Partial<Facts>): void {
    this.facts = { ...this.facts, ...facts };
  }

  /**
   * Inspects the task's container. There is one inspection at a time, so an older answer never replaces a newer one.
   */
  refresh(): Promise<void> {
    return this.#looks.request();
  }

  /** Waits for a call to the engine, which causes that event. */
  async causing(event: ContainerEvent["action"], call: Promise<void>): Promise<void> {
    this.#expected = event;
    try {
      await call;
    } catch (error) {
      this.#expected = undefined;
      throw error;
    }
  }

  /** Whether an event only says what this node has done itself, which needs no inspection. */
  isExpected(event: ContainerEvent["action"]): boolean {
    const isExpected = this.#expected === event;
    // A container that ends may be started again by somebody else.
    if (isExpected || event === "die") this.#expected = undefined;
    return isExpected;
  }

  /** The container has been made, and not been inspected yet. */
  made(container: ContainerStatus): void {
    this.containerId = container.id;
    this.learn({ container, containerReady: true });
  }

  /** The container has been removed, which needs no inspection. One in progress is ignored. */
  removed(): void {
    this.containerId = undefined;
    const { container: _, ...rest } = this.facts;
    this.facts = rest;
  }

  item(): TaskItem {
    return assertPresent(this.facts.item, "the item of a task that is worked on");
  }

  requireContainer(): string {
    return assertPresent(this.containerId, "the container of a task that has one");
  }

  succeeded(): void {
    this.failures = 0;
    this.failingSince = undefined;
    this.retryAt = 0;
  }

  failed(now: MonotonicTime, pauseMs: number): void {
    this.failures += 1;
    this.failingSince ??= now;
    this.retryAt = now + pauseMs;
  }

  wakeAfter(ms: number, wake: () => void): void {
    this.cancelTimer();
    if (ms < timerMaxMs) this.#timer = setTimeout(wake, Math.max(0, ms));
  }

  cancelTimer(): void {
    clearTimeout(this.#timer);
  }

  async #look(engine: Engine, log: Log): Promise<void> {
    const id = this.containerId;
    const status = id === undefined ? undefined : await this.#inspect(id, engine, log);
    if (this.containerId !== id) return; // There is a new container, which its creator inspects.
    if (status === undefined) this.containerId = undefined;
    const { container: _, ...rest } = this.facts;
    this.facts = status === undefined ? rest : { ...rest, container: status };
  }

  /**
   * Some containers are in the engine's list, but cannot be inspected. After a power loss the engine may be unable to
   * describe one: if it does not run, it has ended. And for a busy one, whose volume's server is dead, no question is
   * answered.
   */
  async #inspect(id: string, engine: Engine, log: Log): Promise<ContainerStatus | undefined> {
    try {
      return await engine.inspect(id);
    } catch (error) {
      // Throws again if the engine itself is away.
      const listed = (await engine.list(label.managed)).find((one) => one.id === id);
      // A container that was connected later is not in that list, and must not lose its addresses for that.
      if (this.facts.item !== undefined && getConnectedContainerId(this.facts.item.spec) === id)
        return this.facts.container ?? statusOf({ id, labels: {}, state: "created", health: "none" });
      if (listed === undefined) return undefined;
      const reason = getErrorMessage(error);
      const isBusy = isEngineError(error, "away");
      if (listed.state !== "running" && !isBusy) return { ...statusOf(listed), state: "exited", error: reason };
      log("warn", "the engine does not say how a container is", { task: this.id, state: listed.state, reason });
      const { container } = this.facts;
      // If the container has ended, the exit code is reported once it can be inspected.
      return container?.state === "running" ? container : { ...statusOf(listed), error: reason };
    }
  }
}

/** A container's status as far as the engine's list tells it, which is not much. */
export function statusOf(listed: ContainerListing): ContainerStatus {
  return {
    ...listed,
    name: "",
    pid: 0,
    exitCode: 0,
    error: "",
    outOfMemory: false,
    stopSignal: "SIGTERM",
    tty: false,
  };
}

/** The limit of setTimeout. For a longer wait no timer is set, because something else will happen first. */
const timerMaxMs = 2 ** 31;
