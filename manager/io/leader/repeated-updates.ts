import type { Instant } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ServiceId } from "../../../model/shared/id.ts";

/**
 * Tracks the services whose last update was a no-op. For such a service, Docker reports the current spec as
 * `PreviousSpec`.
 */
export class NoOpUpdateTracker {
  readonly #versions = new Map<ServiceId, Version>();

  record({ id, spec, automaticRollback }: Service): void {
    this.#versions.delete(id);
    this.#versions.set(id, { spec, rolledBackAt: automaticRollback?.at });
    const [oldest] = this.#versions.keys();
    if (this.#versions.size > maxServices && oldest !== undefined) this.#versions.delete(oldest);
  }

  has({ id, spec, automaticRollback }: Service): boolean {
    const version = this.#versions.get(id);
    return version?.spec === spec && version.rolledBackAt === automaticRollback?.at;
  }

  /** Returns the IDs of the tracked services. Services that were updated in the meantime are evicted first. */
  ids(view: View): readonly ServiceId[] {
    for (const id of this.#versions.keys()) {
      const service = view.service(id);
      if (service === undefined || !this.has(service)) this.#versions.delete(id);
    }
    return [...this.#versions.keys()];
  }
}

interface Version {
  readonly spec: Service["spec"];
  /** A failed update returns to the same spec, but is not a no-op. */
  readonly rolledBackAt: Instant | undefined;
}

/**
 * The maximum number of tracked services. The limit is needed because every ReadPoint response lists all tracked
 * services.
 */
const maxServices = 1_000;
