/**
 * Notifies waiters of Raft status changes. Waiters are notified only after the manager has started or stopped its
 * leader components.
 */
export class StatusChanges {
  readonly #listeners = new Set<() => void>();

  notify(): void {
    for (const listener of this.#listeners) listener();
  }

  /** Returns an unsubscribe function. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Resolves at the next change, or when the signal aborts. */
  async next(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const wake = (): void => resolve();
    const unsubscribe = this.subscribe(wake);
    signal.addEventListener("abort", wake, { once: true });
    await promise;
    unsubscribe();
    signal.removeEventListener("abort", wake);
  }
}
