import type { Instant } from "../base/clock.ts";
import type { NetworkId } from "../base/id.ts";
import type { MoreSubnets } from "./addressing.ts";
import type { Labels, Meta } from "./meta.ts";

/** A swarm-scoped network. */
export interface Network extends MoreSubnets {
  readonly id: NetworkId;
  readonly meta: Meta;
  readonly spec: NetworkSpec;
  /** "local": each node makes it with one of its engine's drivers, such as macvlan. */
  readonly kind: "overlay" | "ingress" | "predefined" | "local";
  /** VXLAN network identifier; 0 for predefined and local networks. Negated if the network is encrypted: see `vniOf`. */
  readonly vni: number;
  /** "10.0.1.0/24"; "" where each engine gives out addresses by itself. */
  readonly subnet: string;
  readonly gateway: string;
  /**
   * Where the search for the next free address starts, as an offset in the subnet. It moves on, so that an address is
   * not reused at once.
   */
  readonly nextHost: number;
  /**
   * When a user removed the network while tasks on it were shutting down. The row is deleted when the last address is
   * free. Clients do not see it.
   */
  readonly removedAt?: Instant;
}

/** The settings that a user made, with Docker's names. */
export interface NetworkSpec {
  readonly Name: string;
  readonly Labels: Labels;
  readonly Driver: string;
  readonly EnableIPv4: boolean;
  readonly EnableIPv6: boolean;
  readonly Internal: boolean;
  readonly Attachable: boolean;
  readonly Ingress: boolean;
  readonly Options: Labels;
  /** Names the network that has the subnets and options on each node. */
  readonly ConfigFrom?: { readonly Network: string };
  readonly IPAM: {
    readonly Driver: string;
    readonly Options?: Labels;
    readonly Config: readonly {
      readonly Subnet?: string;
      readonly IPRange?: string;
      readonly Gateway?: string;
      readonly AuxiliaryAddresses?: Labels;
    }[];
  };
}
