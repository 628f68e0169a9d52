import { type AssignmentItem, getItemKey } from "../../model/task/assignment.ts";

/** An item with its JSON text, encoded once for all nodes that are sent it. */
export interface SharedItem {
  readonly item: AssignmentItem;
  readonly text: string;
  readonly bytes: Uint8Array;
}

const encoder = new TextEncoder();

/** How many changes are remembered. A node that is further behind has to compare all items. */
const changesMax = 10_000;

/** Items that many nodes hold alike, and their latest changes, so that each node is sent only what is new to it. */
export class SharedPart {
  readonly #items = new Map<string, SharedItem>();
  /** The keys that were written last. Each write has increased the version by one. */
  #changed: string[] = [];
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
    const text = JSON.stringify(item);
    if (this.#items.get(key)?.text === text) return;
    this.#items.set(key, { item, text, bytes: encoder.encode(text) });
    this.#note(key);
  }

  drop(key: string): void {
    if (this.#items.delete(key)) this.#note(key);
  }

  /** The keys that were put or dropped since that version; undefined if it is too old. */
  changedSince(version: number): ReadonlySet<string> | undefined {
    const count = this.#version - version;
    return count > this.#changed.length ? undefined : new Set(this.#changed.slice(this.#changed.length - count));
  }

  #note(key: string): void {
    this.#version += 1;
    this.#changed.push(key);
    if (this.#changed.length > 2 * changesMax) this.#changed = this.#changed.slice(-changesMax);
  }
}
