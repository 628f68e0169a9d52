/** An IPv4 or IPv6 subnet. */
export interface Block {
  readonly base: bigint;
  readonly size: bigint;
}

/** A growing set of subnets of one address family, with lookups in logarithmic time. */
export class SubnetSet {
  /** In address order. Two subnets overlap only if one contains the other, and the set keeps only the larger subnet. */
  readonly #blocks: Block[] = [];
  /** The result of the last search of each kind. The set only grows, so no lower subnet can be free. */
  readonly #searchStarts = new Map<string, bigint>();

  constructor(blocks: readonly Block[] = []) {
    for (const block of blocks.toSorted((left, right) => Number(left.base - right.base))) this.add(block);
  }

  add(block: Block): void {
    if ((this.findOverlap(block)?.size ?? 0n) >= block.size) return;
    const first = this.#countEndingBy(block.base);
    this.#blocks.splice(first, this.#countEndingBy(block.base + block.size) - first, block);
  }

  findOverlap({ base, size }: Block): Block | undefined {
    const next = this.#blocks[this.#countEndingBy(base)];
    return next !== undefined && next.base < base + size ? next : undefined;
  }

  /** Returns the base of the lowest subnet of this size in the pool that overlaps neither the set nor `excluded`. */
  findFree(pool: Block, size: bigint, excluded: readonly Block[]): bigint | undefined {
    const others = new SubnetSet(excluded);
    const key = [size, ...[pool, ...excluded].map((block) => `${block.base}+${block.size}`)].join();
    let base = this.#searchStarts.get(key) ?? pool.base;
    while (base < pool.base + pool.size) {
      const overlap = this.findOverlap({ base, size }) ?? others.findOverlap({ base, size });
      if (overlap === undefined) break;
      // Skips the entire overlapping subnet, which may be much larger than the requested size.
      base = overlap.size > size ? overlap.base + overlap.size : base + size;
    }
    this.#searchStarts.set(key, base);
    return base < pool.base + pool.size ? base : undefined;
  }

  #countEndingBy(address: bigint): number {
    let [low, high] = [0, this.#blocks.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      const block = this.#blocks[middle];
      if (block !== undefined && block.base + block.size <= address) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** `bits` is the length of an address. */
export function toBlock(
  { base, prefix }: { readonly base: number | bigint; readonly prefix: number },
  bits: 32 | 128,
): Block {
  return { base: BigInt(base), size: 1n << BigInt(bits - prefix) };
}

export function getPrefixLength({ size }: Block, bits: 32 | 128): number {
  return bits + 1 - size.toString(2).length;
}
