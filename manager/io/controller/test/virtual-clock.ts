import { setImmediate } from "node:timers/promises";
import type { Instant } from "../../../../base/clock.ts";
import type { ControllerClock } from "../controller.ts";

interface Timer {
  readonly at: number;
  readonly fire: () => void;
}

/** A clock whose timers fire only when a test advances it. Changing `wall.now` simulates a jump of the wall clock. */
export class VirtualClock implements ControllerClock {
  readonly #wall: { now: Instant };
  readonly #timers = new Set<Timer>();
  #elapsedMs = 0;

  constructor(wall: { now: Instant }) {
    this.#wall = wall;
  }

  readonly now = (): Instant => this.#wall.now;
  readonly monotonic = (): number => this.#elapsedMs;

  get timerCount(): number {
    return this.#timers.size;
  }

  readonly sleep: ControllerClock["sleep"] = (ms, signal) =>
    new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const abort = (): void => {
        this.#timers.delete(timer);
        reject(signal.reason);
      };
      const fire = (): void => {
        signal.removeEventListener("abort", abort);
        resolve();
      };
      const timer = { at: this.#elapsedMs + Math.ceil(ms), fire };
      this.#timers.add(timer);
      signal.addEventListener("abort", abort, { once: true });
    });

  /** Fires each timer at its time. Before the time moves on, all work that needs no I/O runs to its end. */
  async advance(ms: number): Promise<void> {
    const until = this.#elapsedMs + ms;
    await setImmediate();
    for (let next = this.#getNextTime(); next <= until; next = this.#getNextTime())
      await this.skip(next - this.#elapsedMs);
    this.#move(until - this.#elapsedMs);
  }

  /** Moves the time in one step, as if the process had stalled. The timers that became due fire late. */
  async skip(ms: number): Promise<void> {
    this.#move(ms);
    for (const timer of [...this.#timers].sort((left, right) => left.at - right.at))
      if (timer.at <= this.#elapsedMs && this.#timers.delete(timer)) timer.fire();
    await setImmediate();
  }

  #move(ms: number): void {
    this.#elapsedMs += ms;
    this.#wall.now += ms;
  }

  #getNextTime(): number {
    return Math.min(...[...this.#timers].map(({ at }) => at));
  }
}
