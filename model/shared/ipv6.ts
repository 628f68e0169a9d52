import { formatIpv6Groups, isIpv6, isIpv6Block, parseIpv6Groups } from "../../base/ip/address.ts";
import { invalid } from "./error.ts";

/** An IPv6 subnet. Addresses are unsigned 128-bit numbers, so that plain arithmetic works on them. */
export interface Subnet6 {
  /** The lowest address; host bits are zero. */
  readonly base: bigint;
  readonly prefix: number;
}

/** Parses "fd00:1::/64". Rejects host bits, like `parseSubnet`. */
export function parseSubnet6(text: string): Subnet6 {
  const subnet = parseInterface6(text);
  if (subnet.base !== parseAddress6(text.slice(0, text.indexOf("/")))) {
    throw invalid(`subnet "${text}" has host bits set: did you mean ${formatSubnet6(subnet)}?`);
  }
  return subnet;
}

/** Returns the subnet of an interface address such as "fd00:1::5/64". */
export function parseInterface6(text: string): Subnet6 {
  const [address = "", length] = text.split("/");
  if (length === undefined || !isIpv6Block(text)) throw invalid(`"${text}" is not an IPv6 subnet such as fd00:1::/64`);
  const hostBits = 128n - BigInt(length);
  return { base: (parseAddress6(address) >> hostBits) << hostBits, prefix: Number(length) };
}

export function formatSubnet6({ base, prefix }: Subnet6): string {
  return `${formatAddress6(base)}/${prefix}`;
}

export function parseAddress6(text: string): bigint {
  if (!isIpv6(text)) throw invalid(`"${text}" is not an IPv6 address such as fd00:1::3`);
  return parseIpv6Groups(text).reduce((highBits, group) => (highBits << 16n) | BigInt(group), 0n);
}

/** Formats an address canonically, so that equal addresses are equal strings. */
export function formatAddress6(address: bigint): string {
  return formatIpv6Groups(Array.from({ length: 8 }, (_, at) => Number((address >> BigInt(112 - 16 * at)) & 0xffffn)));
}

export function subnetSize6({ prefix }: Subnet6): bigint {
  return 1n << BigInt(128 - prefix);
}

export function contains6(subnet: Subnet6, address: bigint): boolean {
  return address >= subnet.base && address < subnet.base + subnetSize6(subnet);
}

export function overlaps6(left: Subnet6, right: Subnet6): boolean {
  return contains6(left, right.base) || contains6(right, left.base);
}
