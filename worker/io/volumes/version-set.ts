const initialSlots = 1_024;
const maxLoad = 0.75;

/**
 * A set of file versions that stores only a 64-bit hash of each version. A `Set` of the strings would need about 150
 * bytes for each file. With a million files, a changed file passes for an unchanged one with a probability of 5e-14.
 */
export class VersionSet {
  /** An open-addressing table with two words in each slot. The first word of a used slot is never 0. */
  #words = new Int32Array(2 * initialSlots);
  #size = 0;

  static decode(words: Int32Array): VersionSet {
    const set = new VersionSet();
    set.#words = words.slice();
    for (let index = 0; index < words.length; index += 2) if (words[index] !== 0) set.#size += 1;
    // A search ends only at a free slot.
    if (!Number.isInteger(Math.log2(words.length)) || 2 * set.#size > maxLoad * words.length)
      throw new Error("invalid table of file versions");
    return set;
  }

  encode(): Int32Array {
    return this.#words;
  }

  get size(): number {
    return this.#size;
  }

  has(hash: VersionHash): boolean {
    return this.#words[this.#findIndex(hash)] !== 0;
  }

  add(hash: VersionHash): void {
    const index = this.#findIndex(hash);
    if (this.#words[index] !== 0) return;
    this.#words[index] = hash.high;
    this.#words[index + 1] = hash.low;
    this.#size += 1;
    if (2 * this.#size > maxLoad * this.#words.length) this.#grow();
  }

  #findIndex({ high, low }: VersionHash): number {
    const words = this.#words;
    const mask = words.length - 1;
    let index = (low << 1) & mask;
    while (words[index] !== 0 && (words[index] !== high || words[index + 1] !== low)) index = (index + 2) & mask;
    return index;
  }

  #grow(): void {
    const previous = this.#words;
    this.#words = new Int32Array(2 * previous.length);
    this.#size = 0;
    for (let index = 0; index < previous.length; index += 2) {
      const [high = 0, low = 0] = [previous[index], previous[index + 1]];
      if (high !== 0) this.add({ high, low });
    }
  }
}

interface VersionHash {
  readonly high: number;
  readonly low: number;
}

/** A cryptographic hash of each version would take longer than `find` does, and would lengthen the pause. */
export function hashVersion(version: string): VersionHash {
  let high = 0x243f6a88;
  let low = 0x13198a2e;
  // Each step is reversible, and mixes both words, so they behave like one state of 64 bits.
  for (let index = 0; index < version.length + 3; index += 1) {
    high = Math.imul(high ^ (index < version.length ? version.charCodeAt(index) : 256), 0x85ebca6b);
    high ^= high >>> 15;
    low = Math.imul(low + high, 0xc2b2ae35);
    low ^= low >>> 13;
    high = (high + low) | 0;
  }
  return { high: high || 1, low };
}
