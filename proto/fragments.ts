import { SkeinError } from "../model/shared/error.ts";
import type { skein } from "./gen/skein.js";

type Fragment = skein.v1.Fragment.$Properties;

/**
 * At 1 Mbit/s, sending a fragment of this size takes 250 ms. Even on a slow link, several fragments therefore arrive in
 * each heartbeat period.
 */
export const fragmentBytes = 32 * 1024;

/**
 * A lane is a send queue, and its messages are delivered in order. Background messages are sent only while the main
 * lane is empty.
 */
const lanes = { main: 0, background: 1 } as const;
export type Lane = keyof typeof lanes;

export interface FragmentSink {
  /** Calls `done` when the connection has accepted the fragment. */
  write(fragment: Fragment, done: (error?: Error | null) => void): void;
  /** Called when the connection has accepted all fragments. */
  onIdle?(): void;
}

/**
 * Sends encoded session messages in fragments, one fragment at a time. gRPC delivers only whole messages. Without
 * fragments, the receiver would see no activity while a large message is in transit, and would consider the connection
 * dead. Heartbeats bypass this class, so at most one fragment is queued ahead of a heartbeat.
 */
export class FragmentSender {
  readonly #sink: FragmentSink;
  readonly #queues: Readonly<Record<Lane, Uint8Array[]>> = { main: [], background: [] };
  #isWriting = false;

  constructor(sink: FragmentSink) {
    this.#sink = sink;
  }

  get isIdle(): boolean {
    return !this.#isWriting;
  }

  queuedBytes(lane: Lane): number {
    return this.#queues[lane].reduce((sum, message) => sum + message.length, 0);
  }

  send(message: Uint8Array, lane: Lane = "main"): void {
    this.#queues[lane].push(message);
    if (!this.#isWriting) this.#writeNext();
  }

  /**
   * Immediately writes all messages queued in the main lane, and discards the queued background messages. Call this
   * before ending the gRPC call.
   */
  flush(): void {
    this.#queues.background.length = 0;
    for (let fragment = this.#take("main"); fragment !== undefined; fragment = this.#take("main")) {
      this.#sink.write(fragment, () => undefined);
    }
  }

  #writeNext(): void {
    const fragment = this.#take("main") ?? this.#take("background");
    this.#isWriting = fragment !== undefined;
    if (fragment === undefined) this.#sink.onIdle?.();
    else {
      this.#sink.write(fragment, (error) => {
        // Stop after an error, because the error terminates the gRPC call. The next session sends the current state
        // again.
        if (error == null) this.#writeNext();
      });
    }
  }

  #take(lane: Lane): Fragment | undefined {
    const queue = this.#queues[lane];
    const [message] = queue;
    if (message === undefined) return undefined;
    const last = message.length <= fragmentBytes;
    if (last) queue.shift();
    else queue[0] = message.subarray(fragmentBytes);
    return { lane: lanes[lane], bytes: message.subarray(0, fragmentBytes), last };
  }
}

/** Reassembles fragments into encoded session messages. */
export class FragmentReceiver {
  readonly #messageBytesMax: number;
  // The cast gives the empty array its element type.
  readonly #partialMessages = Object.values(lanes).map(() => ({ parts: [] as Uint8Array[], bytes: 0 }));

  constructor(messageBytesMax: number) {
    this.#messageBytesMax = messageBytesMax;
  }

  /** Returns the message that this fragment completes. Throws SkeinError BAD_REQUEST on an invalid fragment or a message that is too large. */
  add({ lane, bytes, last }: Fragment): Buffer | undefined {
    const partialMessage = this.#partialMessages[lane ?? 0];
    if (partialMessage === undefined) throw createFragmentError(`unknown lane ${lane}`);
    const part = bytes ?? new Uint8Array();
    if (last !== true && part.length < fragmentBytesMin)
      throw createFragmentError(`fragment is too short (${part.length} bytes)`);
    partialMessage.bytes += part.length;
    if (partialMessage.bytes > this.#messageBytesMax) {
      throw createFragmentError(`the message is larger than ${this.#messageBytesMax} bytes`);
    }
    partialMessage.parts.push(part);
    if (last !== true) return undefined;
    partialMessage.bytes = 0;
    return Buffer.concat(partialMessage.parts.splice(0));
  }
}

/** The minimum size of every fragment except the last. This bounds the number of fragments in a message. */
const fragmentBytesMin = 1024;

function createFragmentError(cause: string): SkeinError {
  return new SkeinError("BAD_REQUEST", { reason: `invalid session message fragment: ${cause}` });
}
