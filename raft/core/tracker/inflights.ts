import { assert } from "../assert.ts";

interface InflightMessage {
  readonly index: number;
  readonly bytes: number;
}

/** Sliding window of append messages sent to one follower and not yet acknowledged, oldest first. */
export class Inflights {
  readonly #maxCount: number;
  readonly #maxBytes: number;
  #messages: InflightMessage[] = [];
  #head = 0;
  #bytes = 0;

  constructor(options: { readonly maxCount: number; readonly maxBytes: number }) {
    this.#maxCount = options.maxCount;
    this.#maxBytes = options.maxBytes;
  }

  /** Records a message whose last entry is `index`. Indexes must increase, and the window must not be full. */
  add(index: number, bytes: number): void {
    assert(!this.full, "the inflight window must not be full");
    this.#messages.push({ index, bytes });
    this.#bytes += bytes;
  }

  /** Frees every message up to and including `index`. */
  freeUpTo(index: number): void {
    for (let message = this.#messages[this.#head]; message !== undefined; message = this.#messages[this.#head]) {
      if (message.index > index) break;
      this.#bytes -= message.bytes;
      this.#head += 1;
    }
    // Compact the array only when more than half of it is free, to keep the amortized cost low.
    if (this.#head > 64 && this.#head * 2 > this.#messages.length) {
      this.#messages = this.#messages.slice(this.#head);
      this.#head = 0;
    }
  }

  reset(): void {
    this.#messages = [];
    this.#head = 0;
    this.#bytes = 0;
  }

  get count(): number {
    return this.#messages.length - this.#head;
  }

  /** The byte limit is soft: one message may exceed it. */
  get full(): boolean {
    return this.count >= this.#maxCount || this.#bytes >= this.#maxBytes;
  }
}
