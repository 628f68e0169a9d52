import type { Instant } from "../../base/clock.ts";
import type { Labels, Meta } from "../cluster/meta.ts";
import type { NetworkId } from "../shared/id.ts";
import type { ExtraSubnets } from "./addressing.ts";

/** A swarm-scoped network. */
export interface Network extends ExtraSubnets {
  readonly id: NetworkId;
  readonly meta: Meta;
  readonly spec: NetworkSpec;
  /** "local" networks are created on each node with a built-in engine driver, such as macvlan. */
  readonly kind: "overlay" | "ingress" | "predefined" | "local";
  /** VXLAN network identifier; 0 for predefined and local networks. Negated if the network is encrypted: see `getVni`. */
  readonly vni: number;
  /** A CIDR such as "10.0.1.0/24", or "" if each engine allocates its own addresses. */
  readonly subnet: string;
  readonly gateway: string;
  /**
   * The offset within the subnet at which the search for a free address starts. The offset advances so that released
   * addresses are not reused immediately.
   */
  readonly nextHost: number;
  /**
   * Set if a user removed the network while its tasks were shutting down. The network is hidden from clients, and is
   * deleted once its last address is released.
   */
  readonly removedAt?: Instant;
}

/** User-configurable network settings, using Docker's field names. */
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
  /** The name of a config-only network that exists on each node. That network provides the subnets and options. */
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
