interface AsyncQueueHooks<Item> {
  readonly onClosed?: () => void;
  /** Called after each read, with the total weight of the remaining items. */
  readonly onTaken?: (left: number) => void;
  /** The weight of one item; 1 by default. */
  readonly weightOf?: (item: Item) => number;
}

/** A queue between a writer that calls `push` and a reader that uses `for await`. It closes when the reader leaves the loop. */
export class AsyncQueue<Item> implements AsyncIterable<Item> {
  readonly #onClosed: () => void;
  readonly #onDequeued: (left: number) => void;
  readonly #weightOf: (item: Item) => number;
  #items: Item[] = [];
  #weight = 0;
  #end: { readonly error?: unknown } | undefined;
  #wake: (() => void) | undefined;
  #hasReaderStopped = false;

  constructor(hooks: AsyncQueueHooks<Item> = {}) {
    this.#onClosed = hooks.onClosed ?? (() => undefined);
    this.#onDequeued = hooks.onTaken ?? (() => undefined);
    this.#weightOf = hooks.weightOf ?? (() => 1);
  }

  /** The total weight of the unread items. */
  get weight(): number {
    return this.#weight;
  }

  push(item: Item): void {
    if (this.#end !== undefined || this.#hasReaderStopped) return;
    this.#items.push(item);
    this.#weight += this.#weightOf(item);
    this.#wake?.();
  }

  /**
   * Closes the queue. The reader receives the remaining items, and then the iteration ends or throws `error`. Items
   * pushed later are dropped.
   */
  close(error?: unknown): void {
    this.#end ??= error === undefined ? {} : { error };
    this.#wake?.();
  }

  [Symbol.asyncIterator](): AsyncGenerator<Item> {
    return this.#read(() => this.#take(1)[0] as Item); // The cast is safe because the queue is not empty.
  }

  /** Reads all waiting items at once, but ends a batch when it has reached `maxWeight`. */
  readBatches(maxWeight: number): AsyncGenerator<readonly Item[]> {
    return this.#read(() => {
      let weight = 0;
      const last = this.#items.findIndex((item) => {
        weight += this.#weightOf(item);
        return weight >= maxWeight;
      });
      return this.#take(last === -1 ? this.#items.length : last + 1);
    });
  }

  #take(count: number): readonly Item[] {
    const items = this.#items.splice(0, count);
    for (const item of items) this.#weight -= this.#weightOf(item);
    this.#onDequeued(this.#weight);
    return items;
  }

  async *#read<Value>(take: () => Value): AsyncGenerator<Value> {
    try {
      for (;;) {
        if (this.#items.length > 0) {
          yield take();
        } else if (this.#end !== undefined) {
          if ("error" in this.#end) throw this.#end.error;
          return;
        } else {
          const { promise, resolve } = Promise.withResolvers<void>();
          this.#wake = resolve;
          await promise;
          this.#wake = undefined;
        }
      }
    } finally {
      this.#hasReaderStopped = true;
      this.#items = [];
      this.#onClosed();
    }
  }
}
