import type { ServiceId } from "../../../base/id.ts";
import { getAntiAffinityNames } from "../../../model/labels/affinity.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import type { Service } from "../../../model/service/service.ts";

/** Which services have affinity rules, so that all others can be placed without a look at their neighbours. */
export class AffinityIndex {
  readonly #asking = new Set<ServiceId>();
  /** By service name, the services that do not want to run beside it. */
  readonly #apart = new Map<string, Set<ServiceId>>();

  /**
   * To be called when a service's row was written, with `undefined` where there is no row. Returns what has changed for
   * the placing of tasks: nothing, which services there are, or what one asks of its neighbours.
   */
  change(before: Service | undefined, after: Service | undefined): "no" | "presence" | "asked" {
    if (isThere(before) !== isThere(after)) {
      this.#forget(before);
      this.#note(after);
      return "presence";
    }
    if (before === undefined || after === undefined || !asksOtherwise(before, after)) return "no";
    this.#forget(before);
    this.#note(after);
    return "asked";
  }

  /** Whether the service has affinity rules, or another service has a rule against it. */
  concern({ serviceId, serviceName }: { readonly serviceId: ServiceId; readonly serviceName: string }): boolean {
    return this.#asking.has(serviceId) || this.#apart.has(serviceName);
  }

  /**
   * Services that may not want to run beside one of that name. The caller has to check: in a stack a name can mean
   * another service.
   */
  against(name: string): Iterable<ServiceId> {
    return this.#apart.get(name) ?? [];
  }

  #note(service: Service | undefined): void {
    const affinity = service === undefined || !isThere(service) ? undefined : getServiceSettings(service.spec).affinity;
    if (service === undefined || affinity === undefined) return;
    this.#asking.add(service.id);
    for (const name of getAntiAffinityNames(affinity)) {
      const others = this.#apart.get(name) ?? new Set();
      this.#apart.set(name, others.add(service.id));
    }
  }

  #forget(service: Service | undefined): void {
    if (service === undefined || !this.#asking.delete(service.id)) return;
    const { affinity } = getServiceSettings(service.spec);
    for (const name of affinity === undefined ? [] : getAntiAffinityNames(affinity)) {
      const others = this.#apart.get(name);
      others?.delete(service.id);
      if (others?.size === 0) this.#apart.delete(name);
    }
  }
}

function isThere(service: Service | undefined): boolean {
  return service !== undefined && service.removedAt === undefined;
}

function asksOtherwise({ spec: before }: Service, { spec: after }: Service): boolean {
  if (before.Labels === after.Labels) return false;
  return JSON.stringify(getServiceSettings(before).affinity) !== JSON.stringify(getServiceSettings(after).affinity);
}
