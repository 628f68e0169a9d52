/** Tracks the time of the last contact with each peer. */
export class ContactTracker {
  readonly #lastContact = new Map<number, number>();
  readonly #contactTimeoutMs: number;

  constructor(withinMs: number) {
    this.#contactTimeoutMs = withinMs;
  }

  record(id: number): void {
    this.#lastContact.set(id, performance.now());
  }

  /** Treats a new member as recently contacted, so that it has time to send its first message. */
  add(id: number): void {
    if (!this.#lastContact.has(id)) this.record(id);
  }

  remove(id: number): void {
    this.#lastContact.delete(id);
  }

  hasRecentContact(id: number): boolean {
    return performance.now() - (this.#lastContact.get(id) ?? Number.NEGATIVE_INFINITY) < this.#contactTimeoutMs;
  }
}
