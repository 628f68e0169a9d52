import { isEngineError } from "../../../base/docker/error.ts";
import { formatWaitTime } from "../../../base/duration.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { abortable } from "../../../base/io/abortable.ts";
import { KeyedQueue } from "../../../base/io/keyed-queue.ts";
import { wait } from "../../../base/io/wait.ts";
import { expiredPauseText } from "../../../model/volume/standby-protocol.ts";
import type { Engine, ExecRequest, ExecResult, Pause } from "../../engine/engine.ts";

export interface LeaseStore {
  /** The IDs of the containers that may be paused. */
  readonly paused: Set<string>;
  save(): Promise<void>;
}

interface LeaseOptions {
  /** Names the work in errors, such as "backup". */
  readonly purpose: string;
  /** The advice for a pause that has reached its time limit. */
  readonly limitHint: string;
  /** See `FeatureHost.pauseQueue`. */
  readonly queue?: KeyedQueue | undefined;
}

interface PauseOptions {
  readonly maxMs: number;
  readonly signal: AbortSignal;
  /** Marks the end of the pause. The cleanup that follows can take seconds on a busy disk. */
  readonly onResumed?: () => void;
}

const execRetry = { attempts: 50, delayMs: 100 } as const;

/**
 * Pauses containers while their volumes are read, and guarantees that they are unpaused again. A watchdog process unpauses a container
 * if skeind dies or the time limit expires. In case the watchdog is killed too, each pause is also recorded on disk as
 * a "lease". skeind uses the lease to unpause the container later.
 */
export class PauseLeases {
  readonly #engine: Engine;
  readonly #store: LeaseStore;
  readonly #options: LeaseOptions;
  readonly #queue: KeyedQueue;
  /** The containers that a running job has paused, or is about to pause. */
  readonly #containerIdsPausedByJobs = new Set<string>();

  constructor(engine: Engine, store: LeaseStore, options: LeaseOptions) {
    this.#options = options;
    this.#queue = options.queue ?? new KeyedQueue();
    this.#engine = engine;
    this.#store = store;
  }

  /** Runs `work` while the containers are paused. Throws if any container was unpaused before `work` had finished. */
  async whilePaused<Result>(
    containerIds: readonly string[],
    options: PauseOptions,
    work: (signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    if (containerIds.some((id) => this.#containerIdsPausedByJobs.has(id)))
      throw new Error(`another ${this.#options.purpose} has paused the task`);
    // Queue for the containers in a fixed order, so that two callers cannot wait for each other.
    const queueFor = ([id, ...others]: readonly string[]): Promise<Result> =>
      id === undefined
        ? this.#runPaused(containerIds, options, work)
        : this.#queue.run(id, options.signal, () => queueFor(others));
    return await queueFor([...new Set(containerIds)].sort());
  }

  /** Starts a command between two pauses, because the engine rejects it during a pause. Later pauses are harmless. */
  execBetweenPauses(containerId: string, request: ExecRequest): Promise<ExecResult> {
    return new Promise((resolve, reject) => {
      const start = (): Promise<void> =>
        new Promise((onStart) => {
          void this.#execWhenUnpaused(containerId, { ...request, onStart })
            .then(resolve, reject)
            .then(onStart);
        });
      this.#queue.run(containerId, request.signal, start).catch(reject);
    });
  }

  /** The engine may still list a container as paused just after it has confirmed the unpause. */
  async #execWhenUnpaused(containerId: string, request: ExecRequest): Promise<ExecResult> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await this.#engine.exec(containerId, request);
      } catch (error) {
        const isPaused = isEngineError(error, "conflict") && getErrorMessage(error).includes("is paused");
        if (!isPaused || attempt === execRetry.attempts) throw error;
      }
      await wait(execRetry.delayMs, request.signal);
    }
  }

  async #runPaused<Result>(
    containerIds: readonly string[],
    { maxMs, signal, onResumed }: PauseOptions,
    work: (signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    const pauses = new Map<string, Pause>();
    const expiryController = new AbortController();
    const expire = (): void => expiryController.abort(createExpiryError(maxMs, this.#options));
    let pendingWork: Promise<Result> | undefined;
    let result: Result;
    let stayedPaused: boolean;
    for (const id of containerIds) this.#containerIdsPausedByJobs.add(id);
    try {
      for (const id of containerIds) {
        signal.throwIfAborted();
        const pause = await this.#pause(id, maxMs);
        pauses.set(id, pause);
        pause.ended.addEventListener("abort", expire, { once: true });
      }
      const pauseSignal = AbortSignal.any([signal, expiryController.signal]);
      pendingWork = work(pauseSignal);
      // If the job is canceled, stop waiting and unpause the containers immediately, even though restic takes some time
      // to exit.
      result = await abortable(pendingWork, pauseSignal);
    } finally {
      const results = await Promise.all([...pauses].map(([id, pause]) => this.#unpause(id, pause)));
      onResumed?.();
      stayedPaused = results.every((wasPaused) => wasPaused);
      for (const id of containerIds) this.#containerIdsPausedByJobs.delete(id);
      await pendingWork?.catch(() => undefined); // Wait for `work` to stop. Ignore its error here, because it has already been thrown above.
      await this.#store.save().catch(() => undefined); // Ignore errors. If saving fails, an outdated lease stays on disk, which is harmless.
    }
    if (!stayedPaused)
      throw new Error(`the task was unpaused or stopped before the ${this.#options.purpose} had read all files`);
    return result;
  }

  /**
   * Unpauses each container whose pause is recorded on disk but does not belong to a running job. Returns true if any
   * record was removed.
   */
  async unpauseAbandonedContainers(): Promise<boolean> {
    const abandonedIds = [...this.#store.paused].filter((id) => !this.#containerIdsPausedByJobs.has(id));
    for (const id of abandonedIds) {
      if (!this.#containerIdsPausedByJobs.has(id)) await this.#engine.unpause(id);
      if (!this.#containerIdsPausedByJobs.has(id)) this.#store.paused.delete(id);
    }
    return abandonedIds.length > 0;
  }

  async #pause(id: string, maxMs: number): Promise<Pause> {
    this.#store.paused.add(id);
    try {
      await this.#store.save();
      return await this.#engine.pause(id, maxMs);
    } catch (error) {
      // If the pause definitely failed, delete its record. Otherwise skeind could later unpause a container that a user
      // has paused. If the engine is unavailable, the outcome is unknown, so keep the record.
      if (!isEngineError(error, "away")) this.#store.paused.delete(id);
      throw new Error(`failed to pause the task: ${getErrorMessage(error)}`);
    }
  }

  /**
   * Unpauses a container and deletes the record of the pause. If the engine is unavailable, the record is kept, and
   * `unpauseAbandonedContainers` unpauses the container later.
   */
  async #unpause(id: string, pause: Pause): Promise<boolean> {
    const wasPaused = await pause.unpause().catch(() => undefined);
    if (wasPaused !== undefined) this.#store.paused.delete(id);
    return wasPaused === true;
  }
}

function createExpiryError(maxMs: number, { purpose, limitHint }: LeaseOptions): Error {
  return new Error(
    `the ${purpose} ${expiredPauseText} ${formatWaitTime(maxMs)}, so the task was resumed: ${limitHint}`,
  );
}
