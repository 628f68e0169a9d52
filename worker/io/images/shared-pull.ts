import { formatWaitTime } from "../../../base/duration.ts";
import { abortable } from "../../../base/io/abortable.ts";
import type { PullEvent, PullRequest } from "../../engine/engine.ts";
import { PullProgress } from "./progress.ts";

/** Thrown if the registry does not respond, or if the pull stops making progress. */
export class PullTimeoutError extends Error {
  override readonly name = "PullTimeoutError";
}

export interface SharedPullOptions {
  run(request: Omit<PullRequest, "registryAuth">): Promise<void>;
  /** The pull is canceled after this time without progress. There is no other timeout. */
  readonly stallMs: number;
}

export interface PullWaiter {
  readonly signal: AbortSignal;
  /** How long this caller waits for the registry's first response. Undefined means no limit. */
  readonly responseTimeoutMs: number | undefined;
  onProgress(message: string): void;
}

/**
 * The intervals for progress reports. Each report causes one Raft write per waiting task. The intervals are chosen so
 * that short pulls send no reports, and long pulls cause at most one Raft write per second.
 */
const reportIntervalMs = { first: 3_000, min: 10_000, perWaiter: 1_000 } as const;
/**
 * How long a pull continues after the last task has stopped waiting for it. A replacement task may need the same image,
 * and canceling the pull would discard the downloaded layers.
 */
const abandonTimeoutMs = 60_000;

/** An image pull that is shared by all tasks that are waiting for the image. */
export class SharedPull {
  readonly done: Promise<void>;
  readonly #cancel = new AbortController();
  readonly #progress = new PullProgress();
  readonly #waiters = new Map<PullWaiter, { reported?: string }>();
  readonly #stallTimer: NodeJS.Timeout;
  #reportTimer: NodeJS.Timeout;
  #abandonTimer: NodeJS.Timeout | undefined;
  #hasResponse = false;
  #isOver = false;

  constructor({ run, stallMs }: SharedPullOptions) {
    const { signal } = this.#cancel;
    const abortStalledPull = (): void =>
      this.#abort(new PullTimeoutError(`no progress for ${formatWaitTime(stallMs)}`));
    this.#stallTimer = setTimeout(abortStalledPull, stallMs).unref();
    this.#reportTimer = setTimeout(() => this.#report(), reportIntervalMs.first).unref();
    this.done = abortable(run({ signal, onProgress: (event) => this.#record(event) }), signal).finally(() => {
      this.#isOver = true;
      for (const timer of [this.#stallTimer, this.#reportTimer, this.#abandonTimer]) clearTimeout(timer);
    });
  }

  /** Whether the registry has responded, which means that the tag has been resolved. */
  get hasResponse(): boolean {
    return this.#hasResponse;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /**
   * Waits for the pull to finish. Throws PullTimeoutError if the registry does not respond within the caller's timeout.
   * If the caller's signal aborts, throws the signal's reason.
   */
  async join(waiter: PullWaiter): Promise<void> {
    const { signal, responseTimeoutMs: timeoutMs } = waiter;
    const timeout = Promise.withResolvers<never>();
    const expire = (): void => {
      if (!this.#hasResponse)
        timeout.reject(new PullTimeoutError(`no response from the registry in ${formatWaitTime(timeoutMs ?? 0)}`));
    };
    const timer = timeoutMs === undefined ? undefined : setTimeout(expire, timeoutMs);
    clearTimeout(this.#abandonTimer);
    this.#waiters.set(waiter, {});
    try {
      await abortable(Promise.race([this.done, timeout.promise]), signal);
    } finally {
      clearTimeout(timer);
      this.#waiters.delete(waiter);
      if (this.#waiters.size === 0 && !this.#isOver) this.#abandon();
    }
  }

  #abandon(): void {
    const abort = (): void => this.#abort(new Error("no task needs the image"));
    if (this.#hasResponse) this.#abandonTimer = setTimeout(abort, abandonTimeoutMs).unref();
    else abort();
  }

  #abort(reason: Error): void {
    this.#isOver = true;
    this.#cancel.abort(reason);
  }

  #record(event: PullEvent): void {
    if (this.#isOver) return;
    this.#hasResponse = true;
    if (this.#progress.add(event)) this.#stallTimer.refresh();
  }

  #report(): void {
    const message = this.#progress.describe();
    for (const [waiter, state] of this.#waiters) {
      if (state.reported !== message) waiter.onProgress(message);
      state.reported = message;
    }
    const delayMs = Math.max(reportIntervalMs.min, this.#waiters.size * reportIntervalMs.perWaiter);
    this.#reportTimer = setTimeout(() => this.#report(), delayMs).unref();
  }
}
