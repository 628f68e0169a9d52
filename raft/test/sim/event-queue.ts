interface ScheduledEvent {
  readonly at: number;
  readonly order: number;
  readonly run: () => void;
}

/**
 * An event queue with virtual time in milliseconds. Events run in time order. Events with the same time run in the
 * order in which they were added.
 */
export class EventQueue {
  readonly #heap: ScheduledEvent[] = [];
  #order = 0;
  now = 0;

  after(delayMs: number, run: () => void): void {
    this.#order += 1;
    const item = { at: this.now + delayMs, order: this.#order, run };
    const heap = this.#heap;
    let at = heap.length;
    heap.push(item);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      const above = heap[parent];
      if (above === undefined || isEarlier(above, item)) break;
      heap[at] = above;
      at = parent;
    }
    heap[at] = item;
  }

  /** Runs the next event. Returns false if the queue is empty. */
  step(): boolean {
    const first = this.#heap[0];
    const last = this.#heap.pop();
    if (first === undefined || last === undefined) return false;
    if (this.#heap.length > 0) this.#siftDown(last);
    this.now = first.at;
    first.run();
    return true;
  }

  #siftDown(item: ScheduledEvent): void {
    const heap = this.#heap;
    let at = 0;
    for (;;) {
      let child = at * 2 + 1;
      let smallest = heap[child];
      const right = heap[child + 1];
      if (right !== undefined && smallest !== undefined && isEarlier(right, smallest)) {
        smallest = right;
        child += 1;
      }
      if (smallest === undefined || isEarlier(item, smallest)) break;
      heap[at] = smallest;
      at = child;
    }
    heap[at] = item;
  }
}

function isEarlier(left: ScheduledEvent, right: ScheduledEvent): boolean {
  return left.at < right.at || (left.at === right.at && left.order < right.order);
}
