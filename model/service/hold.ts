import type { Instant } from "../../base/clock.ts";
import type { Service } from "./service.ts";

/**
 * Keeps one replica of a service stopped while its volumes are copied or replaced. This record is stored in the service
 * object instead of the spec, so that a deploy does not remove it.
 */
export interface SlotHold {
  /** The ID of the volume move or backup run that is keeping the replica stopped. */
  readonly owner: string;
  readonly slot: number;
  /** Text that completes the message "the task is stopped for …". */
  readonly reason: string;
  /**
   * The time when the replica may start again automatically. If absent, the replica stays stopped until `owner` removes
   * this record.
   */
  readonly until?: Instant;
}

export function findSlotHold({ holds }: Service, slot: number): SlotHold | undefined {
  return holds?.find((hold) => hold.slot === slot);
}

/**
 * Returns the service with only the `holds` entries that satisfy `keep`. Returns the same object if nothing changes.
 */
export function filterSlotHolds(service: Service, keep: (hold: SlotHold) => boolean): Service {
  const { holds = [], ...rest } = service;
  const remainingHolds = holds.filter(keep);
  if (remainingHolds.length === holds.length) return service;
  return remainingHolds.length === 0 ? rest : { ...rest, holds: remainingHolds };
}

/** Returns the services in which the owner holds a slot, without those holds. */
export function listReleasedServices(services: Iterable<Service>, owner: string): readonly Service[] {
  return [...services]
    .filter(({ holds }) => holds?.some((hold) => hold.owner === owner))
    .map((service) => filterSlotHolds(service, (hold) => hold.owner !== owner));
}
