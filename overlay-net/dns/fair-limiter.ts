export interface FairLimiterOptions {
  /** The maximum number of slots per client. */
  readonly perClientMax: number;
  /** The maximum number of slots in total. */
  readonly totalMax: number;
}

/**
 * Limits concurrent work across clients, so that no client can starve the other clients. Each unit of work occupies a
 * slot. When all slots are taken, the busiest client's oldest slot is revoked and given to a client with fewer slots.
 */
export class FairLimiter {
  readonly #options: FairLimiterOptions;
  /** The revocation callbacks of each client's slots, oldest first. */
  readonly #slots = new Map<string, Set<() => void>>();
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
  acquire(client: string, onRevoke: () => void): (() => void) | undefined {
    const clientSlotCount = this.#slots.get(client)?.size ?? 0;
    if (clientSlotCount >= this.#options.perClientMax) return undefined;
    if (this.#count >= this.#options.totalMax && !this.#evictFromBusiestClient(clientSlotCount)) return undefined;
    const slots = this.#slots.get(client) ?? new Set();
    this.#slots.set(client, slots);
    // Wrap the callback, so that each slot gets its own entry in the set even if callers pass the same callback.
    const revoke = (): void => onRevoke();
    slots.add(revoke);
    this.#count += 1;
    return () => this.#release(client, revoke);
  }

  /** Revokes all slots. */
  clear(): void {
    for (const [client, slots] of this.#slots) for (const revoke of slots) this.#revoke(client, revoke);
  }

  /**
   * Tries to free a slot for the requesting client by evicting the busiest client's oldest slot. A client without slots
   * always gets a slot. For any other client, a slot is evicted only if this makes the distribution more even.
   */
  #evictFromBusiestClient(clientSlotCount: number): boolean {
    let [largest, busiest] = [clientSlotCount === 0 ? 0 : clientSlotCount + 1, ""];
    for (const [client, { size }] of this.#slots) if (size > largest) [largest, busiest] = [size, client];
    const [oldest] = this.#slots.get(busiest) ?? [];
    if (oldest === undefined) return false;
    this.#revoke(busiest, oldest);
    return true;
  }

  #revoke(client: string, revoke: () => void): void {
    this.#release(client, revoke);
    revoke();
  }

  #release(client: string, revoke: () => void): void {
    const slots = this.#slots.get(client);
    if (slots?.delete(revoke) !== true) return;
    this.#count -= 1;
    if (slots.size === 0) this.#slots.delete(client);
  }
}
