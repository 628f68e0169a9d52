import { totalEntryBytes } from "../../core/entry.ts";
import type { ConfigChange, Entry, Ready } from "../../core/types.ts";

/**
 * Emulates etcd's size limit on entries that are waiting to be applied. etcd and the raft-ts core compute entry sizes
 * differently. This class therefore converts etcd's limit to an equivalent limit each time the core reads the option.
 */
export class ApplyLimit {
  readonly #bytesMax: number;
  #applyingTo: number;
  #unapplied: readonly Entry[] = [];

  constructor(bytesMax: number, applied: number) {
    this.#bytesMax = bytesMax;
    this.#applyingTo = applied;
  }

  /** Returns the limit to pass to the core. `to` is the index of the last entry that the core can apply. */
  forCore(entriesFrom: (index: number) => readonly Entry[], to: number): number {
    if (this.#bytesMax === Number.POSITIVE_INFINITY || to <= this.#applyingTo) return this.#bytesMax;
    const waiting = entriesFrom(this.#applyingTo + 1).filter(({ index }) => index <= to);
    const before = wireBytes(this.#unapplied);
    const fits = waiting.findLastIndex((_, at) => before + wireBytes(waiting.slice(0, at + 1)) <= this.#bytesMax) + 1;
    const taken = waiting.slice(0, Math.max(fits, 1));
    const bytes = totalEntryBytes([...this.#unapplied, ...taken]);
    // The core stops returning entries when it reaches its limit. Choose the limit so that the core stops at the same
    // entry as etcd.
    return before + wireBytes(taken) >= this.#bytesMax ? bytes : bytes + 1;
  }

  recordReady({ committed, snapshot }: Ready): void {
    this.#unapplied = [...this.#unapplied, ...committed];
    this.#applyingTo = committed.at(-1)?.index ?? snapshot?.index ?? this.#applyingTo;
  }

  applied(entries: readonly Entry[]): void {
    this.#unapplied = this.#unapplied.slice(entries.length);
  }
}

/** The size of the entries in etcd's protobuf encoding. */
function wireBytes(entries: readonly Entry[]): number {
  return entries.reduce((sum, entry) => sum + entryWireBytes(entry), 0);
}

function entryWireBytes(entry: Entry): number {
  const place = 2 + varintBytes(entry.term) + varintBytes(entry.index);
  if (entry.kind === "change") return place + 2 + fieldBytes(changeWireBytes(entry.change));
  return place + (entry.data.byteLength === 0 ? 0 : fieldBytes(entry.data.byteLength));
}

function changeWireBytes(change: ConfigChange): number {
  const singles = change.changes.map(({ id }) => 3 + varintBytes(id));
  if ("legacy" in change) return singles[0] ?? 0;
  return 2 + singles.reduce((sum, bytes) => sum + fieldBytes(bytes), 0);
}

/** The size of a length-delimited field with its tag. */
function fieldBytes(length: number): number {
  return 1 + varintBytes(length) + length;
}

function varintBytes(value: number): number {
  return value < 0x80 ? 1 : 1 + varintBytes(Math.floor(value / 0x80));
}
