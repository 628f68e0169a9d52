import { isIpv4 } from "../../base/ip/address.ts";
import { invalid } from "./error.ts";

/** An IPv4 subnet. Addresses are unsigned 32-bit numbers, so that plain arithmetic works on them. */
export interface Subnet {
  /** The lowest address; host bits are zero. */
  readonly base: number;
  readonly prefix: number;
}

/**
 * Parses a subnet such as "10.0.1.0/24". Rejects a subnet with nonzero host bits, such as 10.0.1.5/24, because that is
 * usually a typo.
 */
export function parseSubnet(text: string): Subnet {
  const subnet = parseInterface(text);
  const base = getNetworkAddress(parseAddress(text.slice(0, text.indexOf("/"))), subnet.prefix);
  if (formatAddress(base) !== text.slice(0, text.indexOf("/"))) {
    throw invalid(`subnet "${text}" has host bits set: did you mean ${formatAddress(base)}/${subnet.prefix}?`);
  }
  return subnet;
}

/** Returns the subnet of an interface address such as "10.0.1.5/24". */
export function parseInterface(text: string): Subnet {
  const [address, prefixText, ...rest] = text.split("/");
  const prefix = Number(prefixText);
  if (address === undefined || rest.length > 0 || !/^\d{1,2}$/.test(prefixText ?? "") || prefix > 32) {
    throw invalid(`"${text}" is not an IPv4 subnet such as 10.0.1.0/24`);
  }
  return { base: getNetworkAddress(parseAddress(address), prefix), prefix };
}

export function formatSubnet({ base, prefix }: Subnet): string {
  return `${formatAddress(base)}/${prefix}`;
}

/** Converts an address such as "10.0.1.3" to a number. Rejects leading zeros, because some tools read them as octal. */
export function parseAddress(text: string): number {
  if (!isIpv4(text)) throw invalid(`"${text}" is not an IPv4 address such as 10.0.1.3`);
  let [highBytes, byte] = [0, 0];
  // This loop is written out for speed, because the addresses of thousands of peers are parsed on every change.
  for (let at = 0; at < text.length; at += 1) {
    const digit = text.charCodeAt(at) - 48;
    if (digit < 0) [highBytes, byte] = [highBytes * 256 + byte, 0];
    else byte = byte * 10 + digit;
  }
  return highBytes * 256 + byte;
}

export function formatAddress(address: number): string {
  return `${address >>> 24}.${(address >>> 16) & 255}.${(address >>> 8) & 255}.${address & 255}`;
}

/** Strips the prefix length from an address, if present. */
export function stripPrefixLength(address: string): string {
  return address.split("/", 1)[0] ?? address;
}

/** Returns the number of addresses in the subnet, including the network and broadcast addresses. */
export function subnetSize({ prefix }: Subnet): number {
  return 2 ** (32 - prefix);
}

export function contains(subnet: Subnet, address: number): boolean {
  return address >= subnet.base && address < subnet.base + subnetSize(subnet);
}

export function overlaps(left: Subnet, right: Subnet): boolean {
  return left.base < right.base + subnetSize(right) && right.base < left.base + subnetSize(left);
}

/**
 * Returns a task's MAC address: 02:42 followed by the four bytes of the task's IP address. Every node can therefore
 * compute the MAC address from the IP address.
 */
export function deriveMac(address: string): string {
  const number = parseAddress(address);
  const bytes = [24, 16, 8, 0].map((shift) => (number >>> shift) & 255);
  return ["02", "42", ...bytes.map((byte) => byte.toString(16).padStart(2, "0"))].join(":");
}

function getNetworkAddress(address: number, prefix: number): number {
  return address - (address % 2 ** (32 - prefix));
}
