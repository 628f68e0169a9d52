import { abortable } from "../../../base/io/abortable.ts";
import { startTimeout } from "../../../model/task/start-failure.ts";
import type { Engine } from "../../engine/engine.ts";
import type { Log } from "../log.ts";

export interface RuntimeMonitorOptions {
  readonly engine: Pick<Engine, "pingRuntime">;
  readonly log: Log;
  readonly signal: AbortSignal;
  /** Receives the new value of `NodeDescription.runtimeHang`. */
  onChange(runtimeHang: string): void;
}

/**
 * All periods are numbers of successful engine pings, which are five seconds apart. A starved or suspended host
 * completes fewer pings, so it gets more time.
 */
const pings = { betweenProbes: 6, probeTimeout: 5, startTimeout: 12 } as const;

export class StartTimeoutError extends Error {
  override readonly name = "StartTimeoutError";
}

/** Detects a container runtime that hangs while the engine still responds. */
export class RuntimeMonitor {
  readonly #options: RuntimeMonitorOptions;
  #now = 0;
  #probedAt = 0;
  #isProbing = false;
  /** The time when a container last started. A runtime that makes progress is only slow. */
  #progressAt = 0;
  #runtimeHang = "";
  readonly #pendingStarts = new Map<AbortController, number>();

  constructor(options: RuntimeMonitorOptions) {
    this.#options = options;
  }

  get descriptionFields(): { readonly runtimeHang?: string } {
    return this.#runtimeHang === "" ? {} : { runtimeHang: this.#runtimeHang };
  }

  /** Called after each successful ping of the engine. */
  tick(): void {
    this.#now += 1;
    if (this.#isProbing && this.#getStalledPings(this.#probedAt) >= pings.probeTimeout)
      this.#setHang("containerd or runc does not respond, although the Docker Engine does");
    if (!this.#isProbing && (this.#runtimeHang !== "" || this.#now - this.#probedAt >= pings.betweenProbes))
      void this.#probe();
    for (const [timeout, since] of this.#pendingStarts)
      if (this.#getStalledPings(since) > pings.startTimeout) timeout.abort(new StartTimeoutError(startTimeout.message));
  }

  /**
   * Starts a container. With `canTimeOut`, throws StartTimeoutError if the start hangs. That is not reported as a hung
   * runtime, because an image or a mount can block the start of its own container.
   */
  async watchStart(start: (timeout: AbortSignal) => Promise<void>, canTimeOut: boolean): Promise<void> {
    const timeout = new AbortController();
    if (canTimeOut) this.#pendingStarts.set(timeout, this.#now);
    try {
      await abortable(start(timeout.signal), timeout.signal);
      this.#progressAt = this.#now;
    } catch (error) {
      throw timeout.signal.aborted ? timeout.signal.reason : error;
    } finally {
      this.#pendingStarts.delete(timeout);
    }
  }

  #getStalledPings(since: number): number {
    return this.#now - Math.max(since, this.#progressAt);
  }

  async #probe(): Promise<void> {
    this.#isProbing = true;
    this.#probedAt = this.#now;
    try {
      await this.#options.engine.pingRuntime?.(this.#options.signal);
      this.#setHang("");
    } catch {
      // The engine itself has failed, which the container watcher reports.
    } finally {
      this.#isProbing = false;
    }
  }

  #setHang(reason: string): void {
    if (reason === this.#runtimeHang) return;
    this.#runtimeHang = reason;
    if (reason === "") this.#options.log("info", "the container runtime responds again");
    else this.#options.log("error", "the container runtime hangs", { reason });
    this.#options.onChange(reason);
  }
}
