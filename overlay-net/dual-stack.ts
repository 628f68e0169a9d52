import { bareAddress, contains, formatAddress, parseAddress, parseSubnet, sizeOf } from "../base/ip/ipv4.ts";
import { formatAddress6, parseAddress6 } from "../base/ip/ipv6.ts";
import { type Addressing, getIpv4Pools, ipv6MtuMin } from "../model/network/addressing.ts";

/*
 * IPv6 addresses are not allocated: each follows from an IPv4 address. The addresses of a network's IPv4 subnets are numbered in a row, and
 * the n-th of them has the n-th address of the IPv6 subnet as its counterpart. So 10.0.1.5 of 10.0.1.0/24 goes with fd00:1::5.
 */

/** Returns the IPv6 counterpart of an IPv4 address of the network; undefined if it has none. */
export function ipv6In(network: Addressing): (address: string) => string | undefined {
  if (network.ipv6 === undefined) return () => undefined;
  const first = parseAddress6(network.ipv6.first);
  const subnets = getIpv4Pools(network).map(({ subnet }) => parseSubnet(subnet));
  return (address) => {
    const number = parseAddress(bareAddress(address));
    let before = 0;
    for (const subnet of subnets) {
      if (contains(subnet, number)) return formatAddress6(first + BigInt(before + number - subnet.base));
      before += sizeOf(subnet);
    }
    return undefined;
  };
}

/** The IPv4 address whose counterpart this is, if any. */
export function ipv4Of(network: Addressing, address: string): string | undefined {
  if (network.ipv6 === undefined) return undefined;
  let index = Number(parseAddress6(address) - parseAddress6(network.ipv6.first));
  for (const pool of getIpv4Pools(network)) {
    const subnet = parseSubnet(pool.subnet);
    if (index >= 0 && index < sizeOf(subnet)) return formatAddress(subnet.base + index);
    index -= sizeOf(subnet);
  }
  return undefined;
}

/** The MTU of an overlay, given what fits into the underlay. If IPv6 needs more, the VXLAN's packets are sent in fragments. */
export function mtuForIpv6({ ipv6 }: { readonly ipv6?: object }, fitting: number): number {
  return ipv6 === undefined ? fitting : Math.max(fitting, ipv6MtuMin);
}

/** The mesh's IPv6 addresses end in its IPv4 addresses. They never leave a cluster, so all clusters have the same. */
export const meshSubnet6 = "fd73:6b65:696e::/96";
const meshBase = parseAddress6(bareAddress(meshSubnet6));

/** The IPv6 counterpart of an address or subnet of the mesh. */
export function onMesh6(block: string): string {
  const [address = "", prefix] = block.split("/");
  const counterpart = formatAddress6(meshBase + BigInt(parseAddress(address)));
  return prefix === undefined ? counterpart : `${counterpart}/${96 + Number(prefix)}`;
}

/** Whether an address or subnet, in its canonical text, is of the mesh. */
export function isOnMesh6(block: string): boolean {
  return block.startsWith(bareAddress(meshSubnet6));
}

/** The next hop that stands for the node with that slice. No interface has this address: it only names a permanent neighbour entry. */
export function nextHop6(slice: number): string {
  return `fe80::5:${slice.toString(16)}`;
}
