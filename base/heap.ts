/**
 * A binary heap with constant-time access to the first value. `isBefore` should break all ties, because the order of
 * equal values is unspecified.
 */
export class Heap<Value> {
  readonly #values: Value[];
  readonly #isBefore: (left: Value, right: Value) => boolean;

  constructor(isBefore: (left: Value, right: Value) => boolean, values: readonly Value[] = []) {
    this.#isBefore = isBefore;
    this.#values = [...values];
    for (let index = this.#values.length >> 1; index >= 0; index -= 1) this.#siftDown(index);
  }

  get size(): number {
    return this.#values.length;
  }

  first(): Value | undefined {
    return this.#values[0];
  }

  push(value: Value): void {
    const values = this.#values;
    let index = values.push(value) - 1;
    while (index > 0) {
      const parentIndex = (index - 1) >> 1;
      const parent = values[parentIndex];
      if (parent === undefined || !this.#isBefore(value, parent)) break;
      values[index] = parent;
      index = parentIndex;
    }
    values[index] = value;
  }

  pop(): Value | undefined {
    const first = this.#values[0];
    const last = this.#values.pop();
    if (last !== undefined && this.#values.length > 0) {
      this.#values[0] = last;
      this.#siftDown(0);
    }
    return first;
  }

  /** Restores the heap order after the sort key of the first value has changed. */
  reorderFirst(): void {
    this.#siftDown(0);
  }

  /** Moves a value down until it comes before its children, which are at 2n+1 and 2n+2. */
  #siftDown(from: number): void {
    const values = this.#values;
    const value = values[from];
    if (value === undefined) return;
    let index = from;
    for (;;) {
      const left = values[2 * index + 1];
      const right = values[2 * index + 2];
      const isRightChildFirst = left !== undefined && right !== undefined && this.#isBefore(right, left);
      const child = isRightChildFirst ? right : left;
      if (child === undefined || !this.#isBefore(child, value)) break;
      values[index] = child;
      index = 2 * index + (isRightChildFirst ? 2 : 1);
    }
    values[index] = value;
  }
}
