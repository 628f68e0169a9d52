import { Listeners } from "./listeners.ts";

/**
 * Notifies listeners once when this member is removed. A leader that removes itself is notified after it steps down.
 */
export class Departure {
  readonly #self: number;
  readonly #listeners = new Listeners<void>();
  #left = false;
  #noticed = false;

  constructor(self: number) {
    this.#self = self;
  }

  /** Called when a configuration change took effect, with the ids of the members that joined and left. */
  changed(joined: readonly number[], left: readonly number[]): void {
    this.#left = left.includes(this.#self) || (this.#left && !joined.includes(this.#self));
  }

  get noticed(): boolean {
    return this.#noticed;
  }

  get due(): boolean {
    return this.#left && !this.#noticed;
  }

  /** Notifies the listeners. Returns false if they were already notified. */
  notice(): boolean {
    if (this.#noticed) return false;
    this.#noticed = true;
    this.#listeners.emit();
    return true;
  }

  /**
   * Late listeners are called too, because a restarted member may learn of its removal before any listener is added.
   */
  listen(listener: () => void): () => void {
    if (this.#noticed) queueMicrotask(listener);
    return this.#listeners.add(listener);
  }
}
