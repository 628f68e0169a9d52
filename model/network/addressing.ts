import { getFamily, type IpFamily } from "../../base/ip/address.ts";
import type { NetworkSpec } from "./network.ts";

/** A network's subnet, such as "10.0.1.0/24", and its gateway address (without a prefix length). */
export interface Pool {
  readonly subnet: string;
  readonly gateway: string;
}

export interface Ipv6Pool extends Pool {
  /**
   * The IPv6 address that maps to the lowest address of the network's first IPv4 subnet. See
   * overlay-net/ipam/dual-stack.ts.
   */
  readonly first: string;
}

/** A network's optional subnets, in addition to its first IPv4 subnet. */
export interface ExtraSubnets {
  /** Additional IPv4 subnets. Each subnet is used once the previous subnets are full. */
  readonly morePools?: readonly Pool[];
  readonly ipv6?: Ipv6Pool;
}

export type NetworkAddressing = Pool & ExtraSubnets;

/** The minimum MTU for IPv6. The kernel disables IPv6 on an interface with a smaller MTU. */
export const minIpv6Mtu = 1_280;

/** Returns an empty list if the network's addresses are assigned by each Docker Engine. */
export function getIpv4Pools({ subnet, gateway, morePools = [] }: NetworkAddressing): readonly Pool[] {
  return subnet === "" ? [] : [{ subnet, gateway }, ...morePools];
}

/** Returns the IPv4 pools, followed by the IPv6 pool. */
export function getPools(network: NetworkAddressing): readonly Pool[] {
  return [...getIpv4Pools(network), ...(network.ipv6 === undefined ? [] : [network.ipv6])];
}

export function getExtraSubnets({ morePools, ipv6 }: ExtraSubnets): ExtraSubnets {
  return { ...(morePools !== undefined && { morePools }), ...(ipv6 !== undefined && { ipv6 }) };
}

/** Returns the IPAM.Config entries for one address family, in the same order as the network's pools. */
export function getIpamConfigs({ IPAM }: NetworkSpec, family: IpFamily): NetworkSpec["IPAM"]["Config"] {
  return IPAM.Config.filter(({ Subnet = "" }) => getFamily(Subnet) === family);
}

/**
 * Whether the spec requests IPv6. An IPv6 subnet implies IPv6, because `docker stack deploy` cannot send EnableIPv6.
 */
export function requestsIpv6(spec: NetworkSpec): boolean {
  return spec.EnableIPv6 || getIpamConfigs(spec, 6).length > 0;
}
