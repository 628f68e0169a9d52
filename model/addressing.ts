import { familyOf, type IpFamily } from "../base/ip/address.ts";
import type { NetworkSpec } from "./network.ts";

/** One subnet of a network, such as "10.0.1.0/24", with its gateway, which has no prefix length. */
export interface Pool {
  readonly subnet: string;
  readonly gateway: string;
}

export interface Ipv6Pool extends Pool {
  /** The counterpart of the lowest address of the first IPv4 subnet: see overlay-net/dual-stack.ts. */
  readonly first: string;
}

/** The subnets that a network may have besides its first IPv4 subnet. */
export interface MoreSubnets {
  /** Further IPv4 subnets. Each is used when those before it are full. */
  readonly morePools?: readonly Pool[];
  readonly ipv6?: Ipv6Pool;
}

export type Addressing = Pool & MoreSubnets;

/** The kernel takes IPv6 away from an interface with a smaller MTU. */
export const ipv6MtuMin = 1_280;

/** Empty for a network whose addresses the engines choose. */
export function ipv4PoolsOf({ subnet, gateway, morePools = [] }: Addressing): readonly Pool[] {
  return subnet === "" ? [] : [{ subnet, gateway }, ...morePools];
}

/** The pools of both families, those of IPv4 first. */
export function poolsOf(network: Addressing): readonly Pool[] {
  return [...ipv4PoolsOf(network), ...(network.ipv6 === undefined ? [] : [network.ipv6])];
}

export function hasSeveralSubnets(network: MoreSubnets | undefined): boolean {
  return network?.ipv6 !== undefined || network?.morePools !== undefined;
}

export function moreSubnetsOf({ morePools, ipv6 }: MoreSubnets): MoreSubnets {
  return { ...(morePools !== undefined && { morePools }), ...(ipv6 !== undefined && { ipv6 }) };
}

/** The entries of IPAM.Config that are about one family, in the order of the network's pools. */
export function configsOf({ IPAM }: NetworkSpec, family: IpFamily): NetworkSpec["IPAM"]["Config"] {
  return IPAM.Config.filter(({ Subnet = "" }) => familyOf(Subnet) === family);
}

/** An IPv6 subnet is enough, because `docker stack deploy` has no way to send EnableIPv6. */
export function asksForIpv6(spec: NetworkSpec): boolean {
  return spec.EnableIPv6 || configsOf(spec, 6).length > 0;
}
