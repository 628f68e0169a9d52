import { totalPayloadBytes } from "../../core/entry.ts";
import type { OutgoingMessage } from "./codec.ts";

/** The maximum batch size, well below the 4 MiB that gRPC servers accept by default. */
const maxBatchBytes = 1024 * 1024;
/**
 * Limits the queue for a peer that does not read its messages. Excess messages are dropped, and Raft retransmits them
 * when needed.
 */
export const outboxLimits = { appendBytes: 32 * 1024 * 1024, appends: 4096, others: 4096 } as const;

/**
 * The send queue for one peer. Messages are dropped when the queue is full, as they would be on a congested network.
 * All appends stay in order, even empty appends, because the peer would reject an append that arrives out of order.
 */
export class Outbox {
  #appends: OutgoingMessage[] = [];
  #appendBytes = 0;
  /** Control messages: heartbeats, votes and all responses. */
  #controlMessages: OutgoingMessage[] = [];

  get hasAppends(): boolean {
    return this.#appends.length > 0;
  }

  get hasControl(): boolean {
    return this.#controlMessages.length > 0;
  }

  get bytes(): number {
    return this.#appendBytes + this.#controlMessages.length * messageOverheadBytes;
  }

  /** Queues a message. Returns false if messages were dropped because the queue was full. */
  add(message: OutgoingMessage): boolean {
    if (message.kind !== "append") {
      // This queue only fills up if the peer reads nothing at all. Drop the old messages, because the new message is
      // more useful.
      const full = this.#controlMessages.length >= outboxLimits.others;
      if (full) this.#controlMessages = [];
      this.#controlMessages.push(message);
      return !full;
    }
    const bytes = estimateBytes(message);
    const full = this.#appendBytes + bytes > outboxLimits.appendBytes || this.#appends.length >= outboxLimits.appends;
    if (full && this.#appends.length > 0) {
      // Drop the new append too. The peer would reject it, because the preceding appends were dropped.
      this.#appends = [];
      this.#appendBytes = 0;
      return false;
    }
    this.#appends.push(message);
    this.#appendBytes += bytes;
    return true;
  }

  /** Drops all queued appends. Returns true if there were any. */
  clearAppends(): boolean {
    const hadAppends = this.hasAppends;
    this.#appends = [];
    this.#appendBytes = 0;
    return hadAppends;
  }

  /** Removes and returns the next batch of appends. */
  takeAppends(): Batch {
    let bytes = 0;
    let count = 0;
    for (const message of this.#appends) {
      const size = estimateBytes(message);
      if (count > 0 && bytes + size > maxBatchBytes) break;
      bytes += size;
      count += 1;
    }
    this.#appendBytes -= bytes;
    return { messages: this.#appends.splice(0, count), bytes };
  }

  /** Removes and returns all queued control messages. */
  takeControl(): Batch {
    const messages = this.#controlMessages;
    this.#controlMessages = [];
    return { messages, bytes: messages.length * messageOverheadBytes };
  }
}

export interface Batch {
  readonly messages: readonly OutgoingMessage[];
  readonly bytes: number;
}

const messageOverheadBytes = 64;

function estimateBytes(message: OutgoingMessage): number {
  return (
    messageOverheadBytes +
    (message.kind === "append" ? totalPayloadBytes(message.entries) + message.entries.length * 16 : 0)
  );
}
