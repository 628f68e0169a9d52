import { invalid, SkeinError } from "../../model/shared/error.ts";
import {
  contains,
  formatAddress,
  formatSubnet,
  overlaps,
  parseAddress,
  parseInterface,
  parseSubnet,
  type Subnet,
  stripPrefixLength,
  subnetSize,
} from "../../model/shared/ipv4.ts";
import { getPrefixLength, SubnetSet, toBlock } from "./subnet-set.ts";

/** The prefix length of the smallest subnet that has room for a gateway, a virtual IP and a task. */
const maxPrefixLength = 29;

export interface SubnetRequest {
  /** The address pools, as in `docker swarm init --default-addr-pool`: ["10.0.0.0/8"]. */
  readonly pools: readonly string[];
  /** The prefix length of the subnets allocated from the pools, such as 24. */
  readonly size: number;
  /** The result must not overlap these subnets, such as those of the routing mesh. */
  readonly taken: readonly string[];
  /** The subnets of the other networks, which the result must not overlap either. */
  readonly networks?: SubnetSet;
  /**
   * The hosts' own subnets. They are avoided unless no other subnet is free, because tasks cannot reach a host whose
   * subnet overlaps their network.
   */
  readonly avoided?: readonly string[];
  /** The subnet requested by the user. It may be outside the pools. */
  readonly requested?: string;
}

/** Returns the requested subnet, or else the lowest free subnet in the pools. Throws INVALID or PRECONDITION. */
export function allocateSubnet(request: SubnetRequest): string {
  const { pools, size, taken, networks = new SubnetSet(), avoided = [], requested } = request;
  const existing = taken.map(parseSubnet);
  if (requested !== undefined) return validateRequestedSubnet(requested, existing, networks);
  // Search up to three times, with fewer exclusions each time. The first search excludes the whole /16 around each host
  // subnet, because the subnet may be part of a larger network. The second excludes only the host subnets, and the
  // third excludes nothing.
  for (const excludedSubnets of [avoided.map(getEnclosingSlash16), avoided.map(parseSubnet), []]) {
    for (const pool of pools.map(parseSubnet)) {
      const prefix = Math.max(size, pool.prefix);
      const excluded = [...existing, ...excludedSubnets].map((subnet) => toBlock(subnet, 32));
      const base = networks.findFree(toBlock(pool, 32), 1n << BigInt(32 - prefix), excluded);
      if (base !== undefined) return formatSubnet({ base: Number(base), prefix });
    }
  }
  const reason =
    "could not find an available, non-overlapping IPv4 address pool among the defaults to assign to the network";
  throw new SkeinError("PRECONDITION", { reason });
}

/**
 * Returns the gateway address of a network. This is the requested address, which must be in the subnet. If no address
 * was requested, it is the subnet's first address.
 */
export function chooseGateway(subnet: string, requested?: string): string {
  if (requested === undefined || requested === "") return formatAddress(parseSubnet(subnet).base + 1);
  return requireHostAddress(subnet, requested, "gateway");
}

/**
 * Returns the address if it is a valid host address in the subnet, and throws INVALID otherwise. The last argument
 * names the address in the message.
 */
export function requireHostAddress(subnet: string, address: string, label: string): string {
  const isAddress = isHostInSubnet(parseSubnet(subnet), parseAddress(address));
  if (!isAddress) throw invalid(`${label} ${address} is not a host address in subnet ${subnet}`);
  return address;
}

export interface AddressRequest {
  readonly subnet: string;
  readonly gateway: string;
  /** Restricts allocation to this part of the subnet. */
  readonly range?: string;
  /** Returns whether an address is in use. The address has no prefix length, such as "10.0.1.3". */
  readonly taken: (address: string) => boolean;
  /** The offset in the subnet where the search starts. It is stored in `Network.nextHost`. */
  readonly nextHost: number;
}

export interface AllocatedAddress {
  /** With the subnet's prefix length, such as "10.0.1.3/24". */
  readonly address: string;
  /**
   * The new value for `Network.nextHost`. Each search continues after the last result, so that a freed address is not
   * reused immediately.
   */
  readonly nextHost: number;
}

/**
 * Allocates the next free address, or returns undefined if the network is full. Skips the network, broadcast and
 * gateway addresses.
 */
export function allocateAddress(request: AddressRequest): AllocatedAddress | undefined {
  const { subnet, gateway, range = subnet, taken, nextHost } = request;
  const { base, prefix } = parseSubnet(subnet);
  const part = parseSubnet(range);
  const first = Math.max(part.base - base, 1);
  const last = Math.min(part.base - base + subnetSize(part) - 1, subnetSize({ base, prefix }) - 2);
  const hosts = last - first + 1;
  const start = nextHost >= first && nextHost <= last ? nextHost : first;
  for (let step = 0; step < hosts; step += 1) {
    const host = first + ((start - first + step) % hosts);
    const address = formatAddress(base + host);
    if (address === gateway || taken(address)) continue;
    return { address: `${address}/${prefix}`, nextHost: host === last ? first : host + 1 };
  }
  return undefined;
}

/** Ranges with a special meaning: "this host", loopback, link-local, multicast and reserved addresses. */
const reservedSubnets = ["0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3"].map(parseSubnet);

/** The /16 that contains a network. */
function getEnclosingSlash16(network: string): Subnet {
  return parseInterface(`${stripPrefixLength(network)}/16`);
}

function validateRequestedSubnet(text: string, existing: readonly Subnet[], networks: SubnetSet): string {
  const subnet = parseSubnet(text);
  if (subnet.prefix > maxPrefixLength) throw invalid(`subnet ${text} is too small: use /${maxPrefixLength} or larger`);
  if (subnet.prefix < 8) throw invalid(`subnet ${text} is too large: use /8 or smaller`);
  if (reservedSubnets.some((range) => overlaps(range, subnet)))
    throw invalid(`subnet ${text} is in a reserved address range`);
  const block = networks.findOverlap(toBlock(subnet, 32));
  const overlappingSubnet =
    existing.find((range) => overlaps(range, subnet)) ??
    (block && { base: Number(block.base), prefix: getPrefixLength(block, 32) });
  if (overlappingSubnet !== undefined) {
    throw invalid(`Pool overlaps with other one on this address space: ${text} and ${formatSubnet(overlappingSubnet)}`);
  }
  return text;
}

function isHostInSubnet(range: Subnet, address: number): boolean {
  return contains(range, address) && address !== range.base && address !== range.base + subnetSize(range) - 1;
}

/** Returns the gateway address with its prefix length, or "" if the network has no gateway. */
export function formatGatewayCidr({ subnet, gateway }: { readonly subnet: string; readonly gateway: string }): string {
  return gateway === "" || subnet === "" ? "" : `${stripPrefixLength(gateway)}/${subnet.split("/")[1]}`;
}
