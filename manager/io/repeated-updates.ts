import type { ServiceId } from "../../base/id.ts";
import type { View } from "../../model/cluster/view.ts";
import type { Service } from "../../model/service/service.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";

/** Services whose last update asked for the spec that they had already. Docker shows such a spec as the previous one, too. */
export class RepeatedUpdates {
  readonly #specs = new Map<ServiceId, ServiceSpec>();

  note({ id, spec }: Service): void {
    this.#specs.delete(id);
    this.#specs.set(id, spec);
    const [oldest] = this.#specs.keys();
    if (this.#specs.size > servicesMax && oldest !== undefined) this.#specs.delete(oldest);
  }

  has({ id, spec }: Service): boolean {
    return this.#specs.get(id) === spec;
  }

  /** The ids of all these services. Forgets those that have another spec by now. */
  ids(view: View): readonly ServiceId[] {
    for (const [id, spec] of this.#specs) if (view.service(id)?.spec !== spec) this.#specs.delete(id);
    return [...this.#specs.keys()];
  }
}

/** Followers are told all of them with every question. */
const servicesMax = 1_000;
