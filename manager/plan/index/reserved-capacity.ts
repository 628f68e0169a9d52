import type { NodeId, ServiceId } from "../../../model/shared/id.ts";
import type { Fleet } from "../../../scheduler/fleet.ts";
import type { Host } from "../../../scheduler/host.ts";
import type { Demand } from "../../../scheduler/load.ts";

/** Capacity on a node that is reserved for a replica's next task. */
export interface CapacityReservation {
  readonly serviceId: ServiceId;
  readonly slot: number;
  readonly nodeId: NodeId;
  readonly demand: Demand;
}

/** Adds reservations to the loads of their hosts, so that the scheduler's filters need not distinguish them from tasks. */
export class ReservedCapacity {
  readonly #fleet: Fleet;
  readonly #onHostChange: (host: Host) => void;
  #entries: readonly { readonly host: Host; readonly demand: Demand; readonly key: string }[] = [];

  constructor(fleet: Fleet, onHostChange: (host: Host) => void) {
    this.#fleet = fleet;
    this.#onHostChange = onHostChange;
  }

  /** Replaces all reservations. */
  set(reservations: readonly CapacityReservation[]): void {
    const before = this.#entries;
    const after = reservations.flatMap(({ nodeId, demand }) => {
      const host = this.#fleet.get(nodeId);
      return host === undefined
        ? []
        : [{ host, demand, key: JSON.stringify([host.number, demand, ...demand.generic]) }];
    });
    if (after.length === before.length && after.every(({ key }, index) => key === before[index]?.key)) return;
    this.#count(-1);
    this.#entries = after;
    this.#count(1);
    for (const { host } of [...before, ...after]) this.#onHostChange(host);
  }

  /** Runs `place` as if there were no reservations. */
  ignore<Result>(place: () => Result): Result {
    this.#count(-1);
    try {
      return place();
    } finally {
      this.#count(1);
    }
  }

  #count(by: 1 | -1): void {
    for (const { host, demand } of this.#entries) host.load.reserve(demand, by);
  }
}
