import { Listeners } from "../async.ts";

/**
 * Notifies listeners, exactly once, when this member is removed. If the leader removes itself, the listeners are
 * notified after it steps down.
 */
export class RemovalNotifier {
  readonly #self: number;
  readonly #listeners = new Listeners<void>();
  #isRemoved = false;
  #isNotified = false;

  constructor(self: number) {
    this.#self = self;
  }

  /** Called when a configuration change took effect, with the ids of the members that joined and left. */
  onConfigChange(joined: readonly number[], left: readonly number[]): void {
    this.#isRemoved = left.includes(this.#self) || (this.#isRemoved && !joined.includes(this.#self));
  }

  get isNotified(): boolean {
    return this.#isNotified;
  }

  get isDue(): boolean {
    return this.#isRemoved && !this.#isNotified;
  }

  /** Notifies the listeners. Returns false if they were already notified. */
  notify(): boolean {
    if (this.#isNotified) return false;
    this.#isNotified = true;
    this.#listeners.emit();
    return true;
  }

  /**
   * Adds a listener. If this member has already been removed, the listener is still called. This matters because a
   * restarted member may detect its removal before any listener is added.
   */
  listen(listener: () => void): () => void {
    if (this.#isNotified) queueMicrotask(listener);
    return this.#listeners.add(listener);
  }
}
