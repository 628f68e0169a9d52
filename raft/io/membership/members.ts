import type { ConfigChange, ConfigState } from "../../core/types.ts";
import type { Member } from "../types.ts";

/** The member addresses according to the applied configuration changes. */
export class Members {
  #addresses: ReadonlyMap<number, string>;

  constructor(addresses: ReadonlyMap<number, string>) {
    this.#addresses = addresses;
  }

  /**
   * The address of each member. The map is copied on every change, so that a snapshot in progress is not affected by
   * later changes.
   */
  get addresses(): ReadonlyMap<number, string> {
    return this.#addresses;
  }

  /**
   * Stores the addresses from a configuration change. Removes the members that are not in the resulting `config`, and
   * returns their IDs.
   */
  apply(change: ConfigChange, config: ConfigState): readonly number[] {
    const addresses = new Map(this.#addresses);
    for (const { kind, id, address } of change.changes) {
      // A change that promotes a learner may omit the address.
      if (kind !== "remove" && address !== "") addresses.set(id, address);
    }
    // Members that are removed by a joint change keep participating until the cluster leaves the joint configuration.
    const remainingIds = getParticipants(config);
    const removedIds = [...addresses.keys()].filter((id) => !remainingIds.has(id));
    for (const id of removedIds) addresses.delete(id);
    this.#addresses = addresses;
    return removedIds;
  }

  replace(addresses: ReadonlyMap<number, string>): void {
    this.#addresses = addresses;
  }

  list(config: ConfigState): readonly Member[] {
    const learners = new Set([...config.learners, ...config.learnersNext]);
    return [...getParticipants(config)]
      .sort((left, right) => left - right)
      .map((id) => ({ id, address: this.#addresses.get(id) ?? "", learner: learners.has(id) }));
  }
}

function getParticipants(config: ConfigState): ReadonlySet<number> {
  return new Set([...config.voters, ...config.outgoing, ...config.learners, ...config.learnersNext]);
}
