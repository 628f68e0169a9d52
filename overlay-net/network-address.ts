import { invalid } from "../base/error.ts";
import { contains, formatAddress, parseAddress, parseSubnet, sizeOf } from "../base/ip/ipv4.ts";
import { getIpamConfigs, getIpv4Pools, type Pool } from "../model/network/addressing.ts";
import type { Network } from "../model/network/network.ts";
import { ipv4Of, ipv6In } from "./dual-stack.ts";
import { type AllocatedAddress, allocateAddress } from "./subnet.ts";

/** Returns the next free IPv4 address from the first subnet that is not full. */
export function nextAddress(network: Network, isTaken: (address: string) => boolean): AllocatedAddress | undefined {
  const configs = getIpamConfigs(network.spec, 4);
  const reserved = new Set(reservedAddresses(network));
  const taken = (address: string): boolean => reserved.has(address) || isTaken(address);
  for (const [index, pool] of getIpv4Pools(network).entries()) {
    const range = configs[index]?.IPRange || pool.subnet;
    const found = allocateAddress({ ...pool, range, taken, nextHost: network.nextHost });
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * Returns the IPv4 addresses that are never allocated: auxiliary addresses, and the counterparts of the IPv6 gateway
 * and IPv6 auxiliary addresses.
 */
export function reservedAddresses(network: Network): readonly string[] {
  const own = getIpamConfigs(network.spec, 4).flatMap(auxiliaryOf);
  if (network.ipv6 === undefined) return own;
  const addresses = [network.ipv6.gateway, ...getIpamConfigs(network.spec, 6).flatMap(auxiliaryOf)];
  return [...own, ...addresses.flatMap((address) => ipv4Of(network, address) ?? [])];
}

/** Returns the pool that contains an IPv4 address, falling back to the first pool. */
export function poolAt(network: Network, address: string): Pool {
  return getIpv4Pools(network).find(({ subnet }) => contains(parseSubnet(subnet), parseAddress(address))) ?? network;
}

/** Returns the `ipv6Address` field for a task or service with this IPv4 address. */
export function ipv6AddressOf(network: Network, address: string): { readonly ipv6Address?: string } {
  const counterpart = ipv6In(network)(address);
  return counterpart === undefined ? {} : { ipv6Address: `${counterpart}/${network.ipv6?.subnet.split("/")[1]}` };
}

/**
 * Returns the IPv4 address that maps to a container's requested IPv6 address. `ip` is the requested IPv4 address, if
 * any. Throws INVALID.
 */
export function addressForIpv6(network: Network, ip6: string, ip: string | undefined): string {
  const { Name } = network.spec;
  if (network.ipv6 === undefined)
    throw invalid(`--ip6 ${ip6}: IPv6 is not enabled on network ${Name}; create it with --ipv6`);
  const address = ipv4Of(network, ip6);
  const ranges = getIpv4Pools(network)
    .map(({ subnet }) => parseSubnet(subnet))
    .map((subnet) => [subnet.base + 1, subnet.base + sizeOf(subnet) - 2] as const);
  if (
    address === undefined ||
    !ranges.some(([low, high]) => low <= parseAddress(address) && parseAddress(address) <= high)
  ) {
    const texts = ranges.map((ends) => ends.map(formatAddress).map(ipv6In(network)).join(" to "));
    throw invalid(`--ip6 ${ip6}: out of range for network ${Name}; choose an address from ${texts.join(", ")}`);
  }
  if (ip !== undefined && ip !== address)
    throw invalid(
      `--ip6 ${ip6} requires --ip ${address} on network ${Name}, not ${ip}; specify only one of the two flags`,
    );
  return address;
}

function auxiliaryOf({ AuxiliaryAddresses = {} }: Network["spec"]["IPAM"]["Config"][number]): readonly string[] {
  return Object.values(AuxiliaryAddresses);
}
