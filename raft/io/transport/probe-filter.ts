import { totalPayloadBytes } from "../../core/entry.ts";
import type { OutgoingMessage } from "./codec.ts";

/** Smaller appends are not filtered, because they cross even a slow link within one heartbeat interval. */
const largeProbeBytes = 16 * 1024;
/**
 * The minimum time to wait for a reply. After an append has been flushed to the stream, it still has to cross the
 * network, and the peer has to sync it to disk.
 */
const replyTimeoutMs = 1_000;

/**
 * Drops retransmissions of a large append that is still in transit. While the leader is probing a member, it resends
 * the same append after every heartbeat. Sending a megabyte takes eight seconds at 1 Mbit/s, so the retransmissions
 * would pile up and delay newer entries for minutes.
 */
export class ProbeFilter {
  #lastProbe:
    | { readonly term: number; readonly previousIndex: number; readonly queuedAt: number; repeatAt: number }
    | undefined;

  /** Returns true if the message should be sent. `now` is monotonic time in milliseconds. */
  shouldSend(message: OutgoingMessage, now: number): boolean {
    if (message.kind !== "append" || message.entries.length === 0) return true;
    const { term, previousIndex, entries } = message;
    const last = this.#lastProbe;
    if (last?.term === term && last.previousIndex === previousIndex && now < last.repeatAt) return false;
    const isLarge = totalPayloadBytes(entries) >= largeProbeBytes;
    this.#lastProbe = isLarge ? { term, previousIndex, queuedAt: now, repeatAt: Number.POSITIVE_INFINITY } : undefined;
    return true;
  }

  /**
   * Called when all appends have been flushed. Retransmissions are then blocked for at least the duration of that
   * flush, because sending the data again would take just as long.
   */
  markWritten(now: number): void {
    const last = this.#lastProbe;
    if (last !== undefined)
      last.repeatAt = Math.min(last.repeatAt, now + Math.max(replyTimeoutMs, now - last.queuedAt));
  }

  /** Called when appends were lost, so that the next retransmission is allowed. */
  reset(): void {
    this.#lastProbe = undefined;
  }
}
