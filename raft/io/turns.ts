import { StoppedError } from "./errors.ts";
import { Listeners } from "./listeners.ts";

/** Lets callers wait for a condition that only a driver iteration can change. */
export class Turns {
  readonly #listeners = new Listeners<void>();
  #over = false;

  /** Called after every driver iteration to re-evaluate all pending conditions. */
  ended(): void {
    this.#listeners.emit();
  }

  /** Rejects all waiting callers. Called when the member stops. */
  close(): void {
    this.#over = true;
    this.#listeners.emit();
  }

  /** Resolves once the condition holds. Rejects with the signal's reason, or StoppedError when the member stops. */
  until(condition: () => boolean, signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const look = (): void => {
        const aborted = signal?.aborted === true;
        if (!aborted && !this.#over && !condition()) return;
        leave();
        signal?.removeEventListener("abort", look);
        if (aborted) reject(signal.reason);
        else if (this.#over) reject(new StoppedError());
        else resolve();
      };
      const leave = this.#listeners.add(look);
      signal?.addEventListener("abort", look);
      look();
    });
  }
}
