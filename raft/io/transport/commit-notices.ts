import type { Append, Message } from "../../core/types.ts";

/**
 * How long to delay a commit notice (an append that only carries the commit index). Under load, a regular append is
 * sent within this time, so the notice becomes unnecessary. The delay adds no latency, because no caller waits for a
 * notice.
 */
const delayMs = 5;

export interface CommitNoticeOptions {
  readonly send: (notice: Append) => void;
  /** Called after the delay has expired and the notices have been sent. */
  readonly onReleased: () => void;
}

/**
 * Delays commit notices, which are appends without entries. A notice only carries the commit index, and the next
 * regular append carries that index anyway. Sending notices immediately would double the number of messages under load.
 */
export class CommitNoticeBuffer {
  readonly #options: CommitNoticeOptions;
  readonly #delayedNotices = new Map<number, Append>();
  #timer: NodeJS.Timeout | undefined;

  constructor(options: CommitNoticeOptions) {
    this.#options = options;
  }

  /**
   * If the message is a commit notice, delays it and returns true. Every append, with or without entries, replaces any
   * delayed notice for the same member.
   */
  tryDelay(message: Message): boolean {
    if (message.kind !== "append") return false;
    if (message.entries.length > 0) {
      this.#delayedNotices.delete(message.to);
      if (this.#delayedNotices.size === 0) this.#stopTimer();
      return false;
    }
    this.#delayedNotices.set(message.to, message);
    this.#timer ??= setTimeout(() => {
      this.release();
      this.#options.onReleased();
    }, delayMs);
    return true;
  }

  /** Sends all delayed notices. */
  release(): void {
    this.#stopTimer();
    for (const notice of this.#delayedNotices.values()) this.#options.send(notice);
    this.#delayedNotices.clear();
  }

  /** Stops the timer, so that the next notice is delayed for the full period. */
  #stopTimer(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}
