import type { Instant } from "../../base/clock.ts";
import type { Service } from "./service.ts";

/**
 * Keeps one replica of a service stopped while its volumes are copied or replaced. This record is stored in the service
 * object instead of the spec, so that a deploy does not remove it.
 */
export interface SlotLock {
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

export function findSlotLock({ holds }: Service, slot: number): SlotLock | undefined {
  return holds?.find((lock) => lock.slot === slot);
}

/**
 * Returns the service with only the `holds` entries that satisfy `keep`. Returns the same object if nothing changes.
 */
export function filterSlotLocks(service: Service, keep: (lock: SlotLock) => boolean): Service {
  const { holds = [], ...rest } = service;
  const remainingLocks = holds.filter(keep);
  if (remainingLocks.length === holds.length) return service;
  return remainingLocks.length === 0 ? rest : { ...rest, holds: remainingLocks };
}

/** Returns the services in which the owner locks a slot, without those locks. */
export function listReleasedServices(services: Iterable<Service>, owner: string): readonly Service[] {
  return [...services]
    .filter(({ holds }) => holds?.some((lock) => lock.owner === owner))
    .map((service) => filterSlotLocks(service, (lock) => lock.owner !== owner));
}
