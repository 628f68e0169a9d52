import { getIpv4Pools, minIpv6Mtu, type NetworkAddressing } from "../../model/network/addressing.ts";
import {
  contains,
  formatAddress,
  parseAddress,
  parseSubnet,
  stripPrefixLength,
  subnetSize,
} from "../../model/shared/ipv4.ts";
import { formatAddress6, parseAddress6 } from "../../model/shared/ipv6.ts";

/*
 * IPv6 addresses are derived from IPv4 addresses instead of being allocated. The addresses in a network's IPv4 subnets
 * are numbered consecutively, and the nth address maps to the nth address of the IPv6 subnet. For example, 10.0.1.5 in
 * 10.0.1.0/24 maps to fd00:1::5.
 */

/**
 * Returns a function that maps an IPv4 address of the network to its IPv6 counterpart. That function returns undefined
 * if there is no counterpart.
 */
export function createIpv6Mapper(network: NetworkAddressing): (address: string) => string | undefined {
  if (network.ipv6 === undefined) return () => undefined;
  const first = parseAddress6(network.ipv6.first);
  const subnets = getIpv4Pools(network).map(({ subnet }) => parseSubnet(subnet));
  return (address) => {
    const number = parseAddress(stripPrefixLength(address));
    let offset = 0;
    for (const subnet of subnets) {
      if (contains(subnet, number)) return formatAddress6(first + BigInt(offset + number - subnet.base));
      offset += subnetSize(subnet);
    }
    return undefined;
  };
}

/** Maps an IPv6 address back to its IPv4 counterpart, if any. */
export function mapToIpv4(network: NetworkAddressing, address: string): string | undefined {
  if (network.ipv6 === undefined) return undefined;
  let index = Number(parseAddress6(address) - parseAddress6(network.ipv6.first));
  for (const pool of getIpv4Pools(network)) {
    const subnet = parseSubnet(pool.subnet);
    if (index >= 0 && index < subnetSize(subnet)) return formatAddress(subnet.base + index);
    index -= subnetSize(subnet);
  }
  return undefined;
}

/**
 * Raises an overlay's MTU to the IPv6 minimum if the network is dual-stack. If VXLAN packets then exceed the underlay
 * MTU, they are fragmented.
 */
export function raiseMtuForIpv6({ ipv6 }: { readonly ipv6?: object }, mtu: number): number {
  return ipv6 === undefined ? mtu : Math.max(mtu, minIpv6Mtu);
}

/**
 * Each IPv6 mesh address embeds the corresponding IPv4 mesh address. These addresses never leave the cluster, so all
 * clusters use the same prefix.
 */
export const meshSubnet6 = "fd73:6b65:696e::/96";
const meshBase = parseAddress6(stripPrefixLength(meshSubnet6));

/** Returns the IPv6 counterpart of a mesh address or subnet. */
export function toIpv6MeshAddress(block: string): string {
  const [address = "", prefix] = block.split("/");
  const ipv6Address = formatAddress6(meshBase + BigInt(parseAddress(address)));
  return prefix === undefined ? ipv6Address : `${ipv6Address}/${96 + Number(prefix)}`;
}

/** Returns whether an IPv6 address or subnet (in canonical form) belongs to the mesh. */
export function isIpv6MeshAddress(block: string): boolean {
  return block.startsWith(stripPrefixLength(meshSubnet6));
}

/**
 * Returns the IPv6 next hop for a node index. No interface has this address; it only identifies a permanent neighbour
 * entry.
 */
export function getNextHop6(nodeIndex: number): string {
  return `fe80::5:${nodeIndex.toString(16)}`;
}
