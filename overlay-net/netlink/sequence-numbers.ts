/** Allocates the sequence numbers of netlink requests. The field has 32 bits, so the reply to a larger number would never match. */
export class SequenceNumbers {
  #next = 1;

  /** Returns the first of `count` consecutive numbers. */
  take(count = 1): number {
    const first = this.#next + count > 2 ** 32 ? 1 : this.#next;
    this.#next = first + count;
    return first;
  }
}
