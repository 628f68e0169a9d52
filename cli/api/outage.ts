import { CliFailure } from "../failure.ts";

/** The managers are temporarily unavailable, for example during a leader election. */
export class AwayFailure extends CliFailure {
  /** False if the request was sent and may have been applied. */
  readonly isUndone: boolean;
  constructor(message: string, { isUndone }: { readonly isUndone: boolean }) {
    super(message);
    this.isUndone = isUndone;
  }
}

export interface Patience {
  /** Called once per outage with the reason for waiting. */
  readonly warn: (text: string) => void;
  /** Cancels the wait. */
  readonly signal: AbortSignal;
  /** How long a running command waits for unavailable managers. A skeind restart takes a few seconds. */
  readonly patienceMs?: number;
}

const defaultPatienceMs = 30_000;
const pauseMs = 500;

/** Tracks a manager outage that begins while a command is running. */
export class Outage {
  readonly #patience: Patience;
  #since: number | undefined;

  constructor(patience: Patience) {
    this.#patience = patience;
  }

  /** Call this when the managers respond. */
  end(): void {
    this.#since = undefined;
  }

  /** Warns once per outage that the managers are unavailable. */
  note(error: AwayFailure): void {
    if (this.#since !== undefined) return;
    this.#since = performance.now();
    this.#patience.warn(`waiting for the managers: ${error.message}\n`);
  }

  /** Resolves when it is time to retry. Throws `error` after the timeout, or the signal's reason on abort. */
  async wait(error: AwayFailure): Promise<void> {
    const { patienceMs = defaultPatienceMs, signal } = this.#patience;
    this.note(error);
    if (performance.now() - (this.#since ?? 0) > patienceMs) throw error;
    // Loaded lazily, because few commands wait and the module slows startup.
    await process.getBuiltinModule("node:timers/promises").setTimeout(pauseMs, undefined, { signal });
  }
}
