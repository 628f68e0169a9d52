/**
 * Allocates the sequence numbers of netlink requests. The numbers wrap around at 32 bits. Otherwise a larger number
 * would be truncated in the message, and the response would never match the request.
 */
export class SequenceNumbers {
  #next = 1;

  /** Returns the first of `count` consecutive numbers. */
  take(count = 1): number {
    const first = this.#next + count > 2 ** 32 ? 1 : this.#next;
    this.#next = first + count;
    return first;
  }
}
