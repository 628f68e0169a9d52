import { useSyncExternalStore } from "react";
import { span } from "../parts/text.ts";
import { live } from "./live.ts";

const tickMs = 5_000;

/** One clock for all times on the page. */
class Ticks {
  #now = Date.now();
  #offset = 0;
  #timer: ReturnType<typeof setInterval> | undefined;
  readonly #listeners = new Set<() => void>();

  constructor() {
    live.subscribe(() => {
      if (Math.abs(live.snapshot().clockOffset - this.#offset) > 1_000) this.#tick();
    });
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    // The clock has stood still while no time was shown.
    if (this.#timer === undefined) this.#tick();
    this.#listeners.add(listener);
    this.#timer ??= setInterval(this.#tick, tickMs);
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size > 0) return;
      clearInterval(this.#timer);
      this.#timer = undefined;
    };
  };

  /** The cluster's time. It does not stand before `at`, which may be later than the latest tick. */
  nowFor(at: number): number {
    const now = this.#now + this.#offset;
    return at > now && at < now + tickMs ? at : now;
  }

  readonly #tick = (): void => {
    this.#now = Date.now();
    this.#offset = live.snapshot().clockOffset;
    for (const listener of this.#listeners) listener();
  };
}

const ticks = new Ticks();

/** How long ago something was, or how long until then, in words: only other words are drawn again. */
export function useSpan(at: number): string {
  return useSyncExternalStore(ticks.subscribe, () => span(ticks.nowFor(at) - at));
}
