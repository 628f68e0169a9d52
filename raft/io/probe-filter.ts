import { payloadsBytes } from "../core/entry.ts";
import type { Sendable } from "./codec.ts";

/** Smaller appends are repeated freely, because they cross even a slow link between two heartbeats. */
const largeBytes = 16 * 1024;
/** An append that has left the stream still has to cross the network, and the peer has to sync it. */
const replyMs = 1_000;

/**
 * Drops repetitions of a large append that is still in transit. A leader that probes a member repeats its append after every heartbeat. A
 * megabyte takes eight seconds at 1 Mbit/s, so the copies would pile up, and keep newer entries from the member for minutes.
 */
export class ProbeFilter {
  #last:
    | { readonly term: number; readonly previousIndex: number; readonly queuedAt: number; repeatAt: number }
    | undefined;

  /** Whether to send the message. `now` is a monotonic time in milliseconds. */
  admits(message: Sendable, now: number): boolean {
    if (message.kind !== "append" || message.entries.length === 0) return true;
    const { term, previousIndex, entries } = message;
    const last = this.#last;
    if (last?.term === term && last.previousIndex === previousIndex && now < last.repeatAt) return false;
    const isLarge = payloadsBytes(entries) >= largeBytes;
    this.#last = isLarge ? { term, previousIndex, queuedAt: now, repeatAt: Number.POSITIVE_INFINITY } : undefined;
    return true;
  }

  /** Called when all appends have left the stream. A copy would take as long again, so the reply may take that long, too. */
  markWritten(now: number): void {
    const last = this.#last;
    if (last !== undefined) last.repeatAt = Math.min(last.repeatAt, now + Math.max(replyMs, now - last.queuedAt));
  }

  /** Called when appends were lost, so that the next repetition is needed. */
  reset(): void {
    this.#last = undefined;
  }
}
