import { getIpamConfigs, getIpv4Pools, type Pool } from "../../model/network/addressing.ts";
import type { Network } from "../../model/network/network.ts";
import { invalid } from "../../model/shared/error.ts";
import { contains, formatAddress, parseAddress, parseSubnet, subnetSize } from "../../model/shared/ipv4.ts";
import { createIpv6Mapper, mapToIpv4 } from "./dual-stack.ts";
import { type AllocatedAddress, allocateAddress } from "./subnet.ts";

/** Returns the next free IPv4 address from the first subnet that is not full. */
export function allocateNextAddress(
  network: Network,
  isTaken: (address: string) => boolean,
): AllocatedAddress | undefined {
  const configs = getIpamConfigs(network.spec, 4);
  const reservedAddresses = new Set(getReservedAddresses(network));
  const isReservedOrTaken = (address: string): boolean => reservedAddresses.has(address) || isTaken(address);
  for (const [index, pool] of getIpv4Pools(network).entries()) {
    const range = configs[index]?.IPRange || pool.subnet;
    const found = allocateAddress({ ...pool, range, taken: isReservedOrTaken, nextHost: network.nextHost });
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * Returns the IPv4 addresses that are never allocated. These are the auxiliary addresses, plus the IPv4 counterparts of
 * the IPv6 gateway and the IPv6 auxiliary addresses.
 */
export function getReservedAddresses(network: Network): readonly string[] {
  const auxiliaryAddresses = getIpamConfigs(network.spec, 4).flatMap(getAuxiliaryAddresses);
  if (network.ipv6 === undefined) return auxiliaryAddresses;
  const addresses = [network.ipv6.gateway, ...getIpamConfigs(network.spec, 6).flatMap(getAuxiliaryAddresses)];
  return [...auxiliaryAddresses, ...addresses.flatMap((address) => mapToIpv4(network, address) ?? [])];
}

/** Returns the pool that contains an IPv4 address, falling back to the first pool. */
export function findPool(network: Network, address: string): Pool {
  return getIpv4Pools(network).find(({ subnet }) => contains(parseSubnet(subnet), parseAddress(address))) ?? network;
}

/** Returns the `ipv6Address` field for a task or service with this IPv4 address. */
export function getIpv6AddressField(network: Network, address: string): { readonly ipv6Address?: string } {
  const mappedIpv6Address = createIpv6Mapper(network)(address);
  return mappedIpv6Address === undefined
    ? {}
    : { ipv6Address: `${mappedIpv6Address}/${network.ipv6?.subnet.split("/")[1]}` };
}

/**
 * Returns the IPv4 address that maps to a container's requested IPv6 address. `ip` is the requested IPv4 address, if
 * any. Throws INVALID.
 */
export function resolveRequestedIpv6(network: Network, ip6: string, ip: string | undefined): string {
  const { Name } = network.spec;
  if (network.ipv6 === undefined)
    throw invalid(`--ip6 ${ip6}: IPv6 is not enabled on network ${Name}; create it with --ipv6`);
  const address = mapToIpv4(network, ip6);
  const ranges = getIpv4Pools(network)
    .map(({ subnet }) => parseSubnet(subnet))
    .map((subnet) => [subnet.base + 1, subnet.base + subnetSize(subnet) - 2] as const);
  if (
    address === undefined ||
    !ranges.some(([low, high]) => low <= parseAddress(address) && parseAddress(address) <= high)
  ) {
    const formattedRanges = ranges.map((bounds) =>
      bounds.map(formatAddress).map(createIpv6Mapper(network)).join(" to "),
    );
    throw invalid(
      `--ip6 ${ip6}: out of range for network ${Name}; choose an address from ${formattedRanges.join(", ")}`,
    );
  }
  if (ip !== undefined && ip !== address)
    throw invalid(
      `--ip6 ${ip6} requires --ip ${address} on network ${Name}, not ${ip}; specify only one of the two flags`,
    );
  return address;
}

function getAuxiliaryAddresses({
  AuxiliaryAddresses = {},
}: Network["spec"]["IPAM"]["Config"][number]): readonly string[] {
  return Object.values(AuxiliaryAddresses);
}
