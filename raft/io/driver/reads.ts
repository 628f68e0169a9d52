export type Consistency = "quorum" | "lease";

interface ReadWaiter {
  readonly resolve: (index: number) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Pending linearizable reads. A read is first queued, then submitted to the core, and then confirmed by the core with a
 * read index. It completes when that index is applied. Reads with the same consistency level share one core request per
 * driver iteration.
 */
export class ReadQueue {
  #queuedReads: Record<Consistency, ReadWaiter[]> = { quorum: [], lease: [] };
  #requestedReads = new Map<number, readonly ReadWaiter[]>();
  #confirmedReads: { readonly index: number; readonly readers: readonly ReadWaiter[] }[] = [];
  #lastId = 0;

  add(consistency: Consistency, signal: AbortSignal | undefined): Promise<number> {
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    const { promise, resolve, reject } = Promise.withResolvers<number>();
    this.#queuedReads[consistency].push({ resolve, reject });
    if (signal === undefined) return promise;
    const abort = (): void => reject(signal.reason);
    signal.addEventListener("abort", abort, { once: true });
    return promise.finally(() => signal.removeEventListener("abort", abort));
  }

  /** Submits one request per consistency level. The callback returns false if this member is not the leader. */
  submit(submit: (id: number, consistency: Consistency) => boolean, createRejection: () => Error): void {
    for (const consistency of ["lease", "quorum"] as const) {
      const readers = this.#queuedReads[consistency];
      if (readers.length === 0) continue;
      this.#queuedReads[consistency] = [];
      this.#lastId += 1;
      this.#requestedReads.set(this.#lastId, readers);
      if (submit(this.#lastId, consistency)) continue;
      this.#requestedReads.delete(this.#lastId);
      for (const reader of readers) reader.reject(createRejection());
    }
  }

  markConfirmed(id: number, index: number): void {
    const readers = this.#requestedReads.get(id);
    if (readers === undefined) return;
    this.#requestedReads.delete(id);
    this.#confirmedReads.push({ index, readers });
  }

  markApplied(index: number): void {
    if (this.#confirmedReads.length === 0) return;
    const dueReads = this.#confirmedReads.filter((read) => read.index <= index);
    this.#confirmedReads = this.#confirmedReads.filter((read) => read.index > index);
    for (const read of dueReads) for (const reader of read.readers) reader.resolve(read.index);
  }

  /** Rejects all reads. Reads have no side effects, so callers can retry on another member. */
  rejectAll(error: Error): void {
    const readers = [
      ...this.#queuedReads.lease,
      ...this.#queuedReads.quorum,
      ...[...this.#requestedReads.values()].flat(),
      ...this.#confirmedReads.flatMap((read) => read.readers),
    ];
    this.#queuedReads = { quorum: [], lease: [] };
    this.#requestedReads = new Map();
    this.#confirmedReads = [];
    for (const reader of readers) reader.reject(error);
  }
}
