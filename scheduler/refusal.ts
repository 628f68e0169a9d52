import { type Ask, type Explanation, explain, type Filter, filters, vetoOf } from "./filter.ts";
import type { Fleet } from "./fleet.ts";
import type { Host } from "./host.ts";
import { activeFilters } from "./place.ts";

/**
 * Records which filter rejected each host for a group, so that a change to one host requires rechecking only that host.
 */
export class Refusal {
  readonly #ask: Ask;
  readonly #active: readonly Filter[];
  /** The 1-based position of the rejecting filter, indexed by host number. */
  readonly #vetoes: Uint8Array;

  constructor(ask: Ask, fleet: Fleet) {
    this.#ask = ask;
    this.#active = activeFilters(ask);
    this.#vetoes = new Uint8Array(fleet.numbersEnd);
    for (const host of fleet.all()) this.#vetoes[host.number] = this.#vetoOf(host);
  }

  get why(): Explanation {
    const counts = new Map<Filter, number>();
    for (const veto of this.#vetoes) {
      const filter = filters[veto - 1];
      if (filter !== undefined) counts.set(filter, (counts.get(filter) ?? 0) + 1);
    }
    return explain(counts);
  }

  /** Whether the result depends on other services' tasks. */
  get hasNeighbours(): boolean {
    return this.#ask.neighbours !== undefined;
  }

  /**
   * Whether the host's result is unchanged. On an error it returns false, and the error resurfaces when the group is
   * re-evaluated.
   */
  stands(host: Host): boolean {
    try {
      return this.#vetoes[host.number] === this.#vetoOf(host);
    } catch {
      return false;
    }
  }

  #vetoOf(host: Host): number {
    const veto = vetoOf(this.#active, this.#ask, host);
    return veto === undefined ? 0 : filters.indexOf(veto) + 1;
  }
}
