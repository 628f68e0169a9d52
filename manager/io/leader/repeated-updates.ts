import type { ServiceId } from "../../../base/id.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";

/**
 * Tracks the services whose last update was a no-op. For such a service, Docker reports the current spec as the
 * previous spec too.
 */
export class RepeatedUpdates {
  readonly #specs = new Map<ServiceId, ServiceSpec>();

  record({ id, spec }: Service): void {
    this.#specs.delete(id);
    this.#specs.set(id, spec);
    const [oldest] = this.#specs.keys();
    if (this.#specs.size > maxServices && oldest !== undefined) this.#specs.delete(oldest);
  }

  has({ id, spec }: Service): boolean {
    return this.#specs.get(id) === spec;
  }

  /** Returns the IDs of the tracked services, after evicting services whose spec has since changed. */
  ids(view: View): readonly ServiceId[] {
    for (const [id, spec] of this.#specs) if (view.service(id)?.spec !== spec) this.#specs.delete(id);
    return [...this.#specs.keys()];
  }
}

/** The maximum number of tracked services. It is limited because every ReadPoint response lists all of them. */
const maxServices = 1_000;
