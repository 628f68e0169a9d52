import type { Append, Message } from "../core/types.ts";

/** How long a notice is delayed. Under load, more entries arrive within this time, and no caller waits for a notice. */
const holdMs = 5;

export interface NoticesOptions {
  readonly send: (notice: Append) => void;
  /** Called after the delay has expired and the notices have been sent. */
  readonly due: () => void;
}

/**
 * Delays commit notices, which are appends without entries. A notice only carries the commit index, which the next
 * regular append carries too. Sending notices immediately would double the number of messages under load.
 */
export class Notices {
  readonly #options: NoticesOptions;
  readonly #held = new Map<number, Append>();
  #timer: NodeJS.Timeout | undefined;

  constructor(options: NoticesOptions) {
    this.#options = options;
  }

  /**
   * Returns true if the message is a notice, and stores it in place of any older notice to that member. An append with
   * entries discards the stored notice.
   */
  holds(message: Message): boolean {
    if (message.kind !== "append") return false;
    if (message.entries.length > 0) {
      this.#held.delete(message.to);
      if (this.#held.size === 0) this.#rest();
      return false;
    }
    this.#held.set(message.to, message);
    this.#timer ??= setTimeout(() => {
      this.release();
      this.#options.due();
    }, holdMs);
    return true;
  }

  /** Sends all delayed notices. */
  release(): void {
    this.#rest();
    for (const notice of this.#held.values()) this.#options.send(notice);
    this.#held.clear();
  }

  /** Stops the timer, so that the next notice is delayed for the full period. */
  #rest(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}
