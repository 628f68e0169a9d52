import { type AssignmentItem, getItemKey } from "../../model/task/assignment.ts";

/** An item with its JSON encoding, which is computed once for all nodes. */
export interface SharedItem {
  readonly item: AssignmentItem;
  readonly text: string;
  readonly bytes: Uint8Array;
}

const encoder = new TextEncoder();

/** The maximum length of the change history. A node that has missed more changes than this needs a full resync. */
const maxTrackedChanges = 10_000;

/**
 * A set of assignments that is shared by many nodes. The set keeps a change history, so that a node can be sent only
 * the changes since its last update.
 */
export class SharedPart {
  readonly #items = new Map<string, SharedItem>();
  /** The most recently written keys. Each write increments the version. */
  #changedKeys: string[] = [];
  #version = 0;

  get version(): number {
    return this.#version;
  }

  get(key: string): SharedItem | undefined {
    return this.#items.get(key);
  }

  keys(): Iterable<string> {
    return this.#items.keys();
  }

  put(item: AssignmentItem): void {
    const key = getItemKey(item);
    if (this.#items.get(key)?.item === item) return;
    const text = JSON.stringify(item);
    if (this.#items.get(key)?.text === text) return;
    this.#items.set(key, { item, text, bytes: encoder.encode(text) });
    this.#recordChange(key);
  }

  drop(key: string): void {
    if (this.#items.delete(key)) this.#recordChange(key);
  }

  /** Returns the keys written or deleted since the given version, or undefined if the version is too old. */
  changedSince(version: number): ReadonlySet<string> | undefined {
    const count = this.#version - version;
    return count > this.#changedKeys.length
      ? undefined
      : new Set(this.#changedKeys.slice(this.#changedKeys.length - count));
  }

  #recordChange(key: string): void {
    this.#version += 1;
    this.#changedKeys.push(key);
    if (this.#changedKeys.length > 2 * maxTrackedChanges)
      this.#changedKeys = this.#changedKeys.slice(-maxTrackedChanges);
  }
}
