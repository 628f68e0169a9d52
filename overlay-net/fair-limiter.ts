export interface FairLimiterOptions {
  /** The maximum number of slots per client. */
  readonly perClientMax: number;
  /** The maximum number of slots in total. */
  readonly totalMax: number;
}

/**
 * Limits concurrent work across clients. When all slots are taken, the busiest client loses its oldest slot to a client
 * with fewer, so that no client can starve the others.
 */
export class FairLimiter {
  readonly #options: FairLimiterOptions;
  /** The revocation callbacks of each client's slots, oldest first. */
  readonly #taken = new Map<string, Set<() => void>>();
  #count = 0;

  constructor(options: FairLimiterOptions) {
    this.#options = options;
  }

  get count(): number {
    return this.#count;
  }

  /**
   * Acquires a slot and returns an idempotent release function, or undefined if no slot is available. The callback is
   * called if the slot is revoked.
   */
  acquire(client: string, giveUp: () => void): (() => void) | undefined {
    const own = this.#taken.get(client)?.size ?? 0;
    if (own >= this.#options.perClientMax) return undefined;
    if (this.#count >= this.#options.totalMax && !this.#makeRoom(own)) return undefined;
    const slots = this.#taken.get(client) ?? new Set();
    this.#taken.set(client, slots);
    const end = (): void => giveUp(); // Wrapped so that each slot has a distinct function, even if the callback is shared.
    slots.add(end);
    this.#count += 1;
    return () => this.#release(client, end);
  }

  /** Revokes all slots. */
  clear(): void {
    for (const [client, slots] of this.#taken) for (const end of slots) this.#end(client, end);
  }

  /**
   * Evicts a slot for the requesting client. A client with no slots always succeeds; otherwise the eviction must make
   * the shares more equal.
   */
  #makeRoom(own: number): boolean {
    let [most, busiest] = [own === 0 ? 0 : own + 1, ""];
    for (const [client, { size }] of this.#taken) if (size > most) [most, busiest] = [size, client];
    const [oldest] = this.#taken.get(busiest) ?? [];
    if (oldest === undefined) return false;
    this.#end(busiest, oldest);
    return true;
  }

  #end(client: string, end: () => void): void {
    this.#release(client, end);
    end();
  }

  #release(client: string, end: () => void): void {
    const slots = this.#taken.get(client);
    if (slots?.delete(end) !== true) return;
    this.#count -= 1;
    if (slots.size === 0) this.#taken.delete(client);
  }
}
