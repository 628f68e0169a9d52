/** Wakes a single waiter. If there is no waiter, the next wait returns immediately. */
export class Notifier {
  #isNotified = false;
  #wake: (() => void) | undefined;

  notify(): void {
    this.#isNotified = true;
    this.#wake?.();
  }

  /** Resolves when notified, when the signal aborts, or after `ms` (which may be infinite). Never rejects. */
  async wait(ms: number, signal: AbortSignal): Promise<void> {
    if (!this.#isNotified && !signal.aborted && ms > 0) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const wake = (): void => resolve();
      this.#wake = wake;
      signal.addEventListener("abort", wake, { once: true });
      const timer = setTimeout(wake, Math.min(ms, maxWaitMs));
      await promise;
      clearTimeout(timer);
      signal.removeEventListener("abort", wake);
      this.#wake = undefined;
    }
    this.#isNotified = false;
  }
}

/**
 * The maximum timer duration. A very long timer would overflow and fire immediately. The limit causes one unnecessary
 * wake-up per hour, which is harmless.
 */
const maxWaitMs = 3_600_000;
