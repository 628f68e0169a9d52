import type { Message } from "../../core/types.ts";

const chunkBytes = 64 * 1024;

/**
 * An arena allocator for entry payloads, which are long-lived. Most payloads arrive as small slices of large buffers,
 * and each slice would keep its whole buffer in memory. The arena copies adjacent entries into shared chunks. A chunk
 * is freed once all its entries have been discarded.
 */
export class EntryArena {
  #chunk = Buffer.alloc(0);
  #usedBytes = 0;

  /**
   * Copies the data into the arena. If the data occupies at least half of its underlying buffer, it is returned without
   * copying.
   */
  store(data: Uint8Array): Uint8Array {
    const bytes = data.byteLength;
    if (bytes * 2 >= data.buffer.byteLength) return data;
    if (bytes * 4 > chunkBytes) return copyToNewBuffer(data);
    if (this.#usedBytes + bytes > this.#chunk.byteLength) {
      this.#chunk = Buffer.allocUnsafeSlow(chunkBytes);
      this.#usedBytes = 0;
    }
    const storedCopy = this.#chunk.subarray(this.#usedBytes, this.#usedBytes + bytes);
    storedCopy.set(data);
    this.#usedBytes += bytes;
    return storedCopy;
  }

  /** Returns the message with its entries' payloads moved into the arena (see `store`). */
  storeEntries(message: Message): Message {
    if (message.kind !== "append" || message.entries.length === 0) return message;
    const entries = message.entries.map((entry) =>
      entry.kind === "normal" ? { ...entry, data: this.store(entry.data) } : entry,
    );
    return { ...message, entries };
  }
}

function copyToNewBuffer(data: Uint8Array): Uint8Array {
  const copy = Buffer.allocUnsafeSlow(data.byteLength);
  copy.set(data);
  return copy;
}
