import type { Ipv6Pool } from "../../model/network/addressing.ts";
import type { NetworkSpec } from "../../model/network/network.ts";
import { invalid, SkeinError } from "../../model/shared/error.ts";
import {
  contains6,
  formatAddress6,
  formatSubnet6,
  overlaps6,
  parseAddress6,
  parseSubnet6,
  type Subnet6,
  subnetSize6,
} from "../../model/shared/ipv6.ts";
import { meshSubnet6 } from "./dual-stack.ts";
import { getPrefixLength, type SubnetSet, toBlock } from "./subnet-set.ts";

export interface Ipv6Request {
  readonly clusterId: string;
  /** The user's IPAM configuration. */
  readonly config: NetworkSpec["IPAM"]["Config"][number];
  /** The total number of addresses in the network's IPv4 subnets. Each address needs an IPv6 counterpart. */
  readonly size: number;
  /** The IPv6 subnets of all other networks. */
  readonly taken: SubnetSet;
}

/** Returns the requested IPv6 subnet, or else a free /64 from the cluster's prefix. Throws INVALID or PRECONDITION. */
export function allocateIpv6Pool({ clusterId, config, size, taken }: Ipv6Request): Ipv6Pool {
  const pool = config.Subnet ? validateRequestedSubnet(config.Subnet, taken) : findFirstFreeSubnet(clusterId, taken);
  const subnet = formatSubnet6(pool);
  const range = config.IPRange ? parseSubnet6(config.IPRange) : pool;
  if (range.prefix < pool.prefix || !contains6(pool, range.base))
    throw invalid(`IPRange ${config.IPRange} is not inside ${subnet}`);
  if (subnetSize6(range) < size) {
    const hint = `use /${128 - Math.ceil(Math.log2(size))} or larger`;
    throw invalid(`${formatSubnet6(range)} has fewer addresses than the network's IPv4 subnets; ${hint}`);
  }
  const host = (address: string, label: string): bigint => {
    const number = parseAddress6(address);
    if (contains6(pool, number) && number !== pool.base) return number;
    throw invalid(`${label} ${address} is not a host address in subnet ${subnet}`);
  };
  for (const address of Object.values(config.AuxiliaryAddresses ?? {})) host(address, "auxiliary address");
  const gateway = config.Gateway ? host(config.Gateway, "gateway") : pool.base + 1n;
  return { subnet, gateway: formatAddress6(gateway), first: formatAddress6(range.base) };
}

/**
 * Reserved ranges. The first range contains the loopback address and embedded IPv4 addresses. The second contains
 * link-local and site-local addresses, and the third contains multicast addresses.
 */
const reservedSubnets = ["::/8", "fe80::/9", "ff00::/8"];

function validateRequestedSubnet(text: string, taken: SubnetSet): Subnet6 {
  const subnet = parseSubnet6(text);
  if (reservedSubnets.some((range) => overlaps6(parseSubnet6(range), subnet)))
    throw invalid(`subnet ${text} is in a reserved address range; use a subnet such as fd00:1::/64`);
  const [mesh, block] = [parseSubnet6(meshSubnet6), taken.findOverlap(toBlock(subnet, 128))];
  const other = overlaps6(mesh, subnet) ? mesh : block && { base: block.base, prefix: getPrefixLength(block, 128) };
  if (other === undefined) return subnet;
  throw invalid(`Pool overlaps with other one on this address space: ${text} and ${formatSubnet6(other)}`);
}

/**
 * Returns the first free /64 in the cluster's unique local address prefix. The prefix needs 40 random bits (RFC 4193),
 * which are derived from the cluster id.
 */
function findFirstFreeSubnet(clusterId: string, taken: SubnetSet): Subnet6 {
  const globalId = new TextEncoder()
    .encode(clusterId)
    .reduce((sum, byte) => (sum * 131n + BigInt(byte)) % 2n ** 40n, 0n);
  const base = (0xfdn << 120n) | (globalId << 80n);
  const excluded = [{ base, prefix: 64 }, parseSubnet6(meshSubnet6)].map((subnet) => toBlock(subnet, 128));
  const free = taken.findFree(toBlock({ base, prefix: 48 }, 128), 1n << 64n, excluded);
  if (free !== undefined) return { base: free, prefix: 64 };
  const reason = `no free IPv6 subnet is left in ${formatSubnet6({ base, prefix: 48 })}; choose a subnet with --subnet`;
  throw new SkeinError("PRECONDITION", { reason });
}
