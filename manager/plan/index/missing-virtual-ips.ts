import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ServiceId } from "../../../model/shared/id.ts";
import { getNetworks } from "../../store/index.ts";

/** Tracks services that lack a virtual IP on one of their networks, usually because the network was full. */
export class MissingVirtualIps {
  readonly #services = new Map<ServiceId, number>();

  /** Call when a service is created, updated or deleted. `undefined` means that the service does not exist. */
  change(before: Service | undefined, after: Service | undefined): void {
    if (after !== undefined && getNetworksWithoutVirtualIp(after).length > 0)
      this.#services.set(after.id, after.meta.createdAt);
    else if (before !== undefined) this.#services.delete(before.id);
  }

  /**
   * Stops tracking a service until the service is next modified. Call this if the only networks without a virtual IP
   * are networks that do not support virtual IPs.
   */
  forget(id: ServiceId): void {
    this.#services.delete(id);
  }

  get size(): number {
    return this.#services.size;
  }

  /** Returns the service IDs, oldest service first. */
  inOrder(): readonly ServiceId[] {
    const entries = [...this.#services].sort(([left, at], [right, then]) => at - then || (left < right ? -1 : 1));
    return entries.map(([id]) => id);
  }
}

/** Returns the networks on which the service needs a virtual IP but has none. */
export function getNetworksWithoutVirtualIp(service: Service): readonly string[] {
  const { spec, endpoint, removedAt } = getServingService(service);
  if (removedAt !== undefined || spec.EndpointSpec?.Mode === "dnsrr") return [];
  const networksWithVirtualIp = new Set<string>(endpoint.virtualIps.map(({ networkId }) => networkId));
  return getNetworks({ spec }).flatMap(({ Target }) => (networksWithVirtualIp.has(Target) ? [] : [Target]));
}
