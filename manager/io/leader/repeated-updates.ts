import type { ServiceId } from "../../../base/id.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Service, SharedSpec } from "../../../model/service/service.ts";

/**
 * Tracks the services whose last update was a no-op. For such a service, Docker reports the current spec as
 * `PreviousSpec`.
 */
export class NoOpUpdateTracker {
  readonly #specs = new Map<ServiceId, SharedSpec>();

  record({ id, spec }: Service): void {
    this.#specs.delete(id);
    this.#specs.set(id, spec);
    const [oldest] = this.#specs.keys();
    if (this.#specs.size > maxServices && oldest !== undefined) this.#specs.delete(oldest);
  }

  has({ id, spec }: Service): boolean {
    return this.#specs.get(id) === spec;
  }

  /** Returns the IDs of the tracked services. Services whose spec has changed in the meantime are evicted first. */
  ids(view: View): readonly ServiceId[] {
    for (const [id, spec] of this.#specs) if (view.service(id)?.spec !== spec) this.#specs.delete(id);
    return [...this.#specs.keys()];
  }
}

/**
 * The maximum number of tracked services. The limit is needed because every ReadPoint response lists all tracked
 * services.
 */
const maxServices = 1_000;
