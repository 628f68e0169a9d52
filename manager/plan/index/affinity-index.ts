import { getAntiAffinityNames } from "../../../model/labels/affinity.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ServiceId } from "../../../model/shared/id.ts";

/** Tracks the services with affinity rules, so that placement can skip affinity checks for all other services. */
export class AffinityIndex {
  readonly #servicesWithRules = new Set<ServiceId>();
  /** Maps each service name to the services whose anti-affinity rules refer to that name. */
  readonly #antiAffinityByName = new Map<string, Set<ServiceId>>();

  /**
   * Call this when a service is created, updated or deleted. `undefined` means that the service does not exist. The
   * result indicates whether the change affects placement, either because a service was added or removed or because its
   * affinity rules changed.
   */
  change(before: Service | undefined, after: Service | undefined): "no" | "presence" | "asked" {
    if (isActiveService(before) !== isActiveService(after)) {
      this.#remove(before);
      this.#add(after);
      return "presence";
    }
    if (before === undefined || after === undefined || !hasChangedRules(before, after)) return "no";
    this.#remove(before);
    this.#add(after);
    return "asked";
  }

  /** Whether the service has affinity rules, or is the target of another service's anti-affinity rule. */
  appliesTo({ serviceId, serviceName }: { readonly serviceId: ServiceId; readonly serviceName: string }): boolean {
    return this.#servicesWithRules.has(serviceId) || this.#antiAffinityByName.has(serviceName);
  }

  /**
   * Returns the services that may have an anti-affinity rule against this service name. The caller must verify each
   * match, because the name may refer to a different service inside a stack.
   */
  getAntiAffinityServices(name: string): Iterable<ServiceId> {
    return this.#antiAffinityByName.get(name) ?? [];
  }

  #add(service: Service | undefined): void {
    const affinity =
      service === undefined || !isActiveService(service) ? undefined : getServiceSettings(service.spec).affinity;
    if (service === undefined || affinity === undefined) return;
    this.#servicesWithRules.add(service.id);
    for (const name of getAntiAffinityNames(affinity)) {
      const serviceIds = this.#antiAffinityByName.get(name) ?? new Set();
      this.#antiAffinityByName.set(name, serviceIds.add(service.id));
    }
  }

  #remove(service: Service | undefined): void {
    if (service === undefined || !this.#servicesWithRules.delete(service.id)) return;
    const { affinity } = getServiceSettings(service.spec);
    for (const name of affinity === undefined ? [] : getAntiAffinityNames(affinity)) {
      const serviceIds = this.#antiAffinityByName.get(name);
      serviceIds?.delete(service.id);
      if (serviceIds?.size === 0) this.#antiAffinityByName.delete(name);
    }
  }
}

function isActiveService(service: Service | undefined): boolean {
  return service !== undefined && service.removedAt === undefined;
}

function hasChangedRules({ spec: before }: Service, { spec: after }: Service): boolean {
  if (before.Labels === after.Labels) return false;
  return JSON.stringify(getServiceSettings(before).affinity) !== JSON.stringify(getServiceSettings(after).affinity);
}
