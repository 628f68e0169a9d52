import { type Explanation, explain, type Filter, filters, findRejectingFilter, type Requirements } from "./filter.ts";
import type { Fleet } from "./fleet.ts";
import type { Host } from "./host.ts";
import { getActiveFilters } from "./place.ts";

/**
 * Records which filter rejected each host for a group of unschedulable tasks. When one host changes, only that host has
 * to be checked again.
 */
export class PlacementFailure {
  readonly #requirements: Requirements;
  readonly #activeFilters: readonly Filter[];
  /** The 1-based position of the rejecting filter, indexed by host number. */
  readonly #rejections: Uint8Array;

  constructor(requirements: Requirements, fleet: Fleet) {
    this.#requirements = requirements;
    this.#activeFilters = getActiveFilters(requirements);
    this.#rejections = new Uint8Array(fleet.hostNumberLimit);
    for (const host of fleet.all()) this.#rejections[host.number] = this.#evaluate(host);
  }

  get explanation(): Explanation {
    const counts = new Map<Filter, number>();
    for (const rejection of this.#rejections) {
      const filter = filters[rejection - 1];
      if (filter !== undefined) counts.set(filter, (counts.get(filter) ?? 0) + 1);
    }
    return explain(counts);
  }

  /** Whether the result depends on other services' tasks because of affinity rules. */
  get hasAffinityRules(): boolean {
    return this.#requirements.neighbours !== undefined;
  }

  /**
   * Whether the filters still give the recorded result for this host. Returns false if a filter throws. The next
   * attempt to schedule the tasks then encounters the same error and handles it.
   */
  isUnchanged(host: Host): boolean {
    try {
      return this.#rejections[host.number] === this.#evaluate(host);
    } catch {
      return false;
    }
  }

  #evaluate(host: Host): number {
    const rejection = findRejectingFilter(this.#activeFilters, this.#requirements, host);
    return rejection === undefined ? 0 : filters.indexOf(rejection) + 1;
  }
}
