import { Listeners } from "../async.ts";
import { StoppedError } from "../errors.ts";

/** Lets callers wait for a condition that is rechecked after every iteration of the Raft driver loop. */
export class IterationWaiters {
  readonly #listeners = new Listeners<void>();
  #isClosed = false;

  /** Called after every driver iteration to re-evaluate all pending conditions. */
  notify(): void {
    this.#listeners.emit();
  }

  /** Rejects all waiting callers. Called when the member stops. */
  close(): void {
    this.#isClosed = true;
    this.#listeners.emit();
  }

  /** Resolves once the condition holds. Rejects with the signal's reason, or StoppedError when the member stops. */
  until(condition: () => boolean, signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const check = (): void => {
        const isAborted = signal?.aborted === true;
        if (!isAborted && !this.#isClosed && !condition()) return;
        unsubscribe();
        signal?.removeEventListener("abort", check);
        if (isAborted) reject(signal.reason);
        else if (this.#isClosed) reject(new StoppedError());
        else resolve();
      };
      const unsubscribe = this.#listeners.add(check);
      signal?.addEventListener("abort", check);
      check();
    });
  }
}
