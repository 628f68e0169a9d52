import ipaddr from "ipaddr.js";
import { parserLimits } from "../parser-limits.ts";

// Matches one decimal octet of an IPv4 address. This pattern is stricter than ipaddr.js, which also accepts octal,
// hexadecimal and shortened addresses. Docker and nftables reject those forms.
const octetPattern = "(?:25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
const ipv4Pattern = new RegExp(`^${octetPattern}\\.${octetPattern}\\.${octetPattern}\\.${octetPattern}$`);

export type IpFamily = 4 | 6;

/** Checks for an IPv4 address such as "10.0.1.3". Leading zeros are invalid, because some tools read them as octal. */
export function isIpv4(text: string): boolean {
  return ipv4Pattern.test(text);
}

/** Checks for an IPv6 address. A zone ID ("%eth0") is invalid, because it has no meaning on another host. */
export function isIpv6(text: string): boolean {
  if (text.length > parserLimits.addressLengthMax) return false;
  const hex = toHexNotation(text);
  // ipaddr.js accepts two invalid forms, so reject them here. The first is a group with more than four digits. The
  // second is a "::" in an address that already has eight groups.
  const groups = hex.split(":").filter((group) => group !== "");
  if (groups.length > (hex.includes("::") ? 7 : 8) || !groups.every((group) => /^[\da-f]{1,4}$/i.test(group)))
    return false;
  return ipaddr.IPv6.isValid(hex);
}

export function isIpAddress(text: string): boolean {
  return isIpv4(text) || isIpv6(text);
}

/**
 * Returns true for a unicast address that can identify a node. An IPv6 address must be a global address or a unique
 * local address (ULA). It must also be in canonical form, because the kernel reports addresses in that form.
 */
export function isHostAddress(text: string): boolean {
  if (/^(?:[23].|f[cd])..:/.test(text)) return isIpv6(text) && canonicalAddress(text) === text;
  return isIpv4(text) && text !== "0.0.0.0" && text !== "255.255.255.255" && !/^(22[4-9]|23\d)\./.test(text);
}

/** Checks for an IPv4 address, or a CIDR block such as "10.0.0.0/8". */
export function isIpv4Block(text: string): boolean {
  return isCidrBlock(text, isIpv4, 32);
}

/** Checks for an IPv6 address, or a CIDR block such as "fd00::/64". */
export function isIpv6Block(text: string): boolean {
  return isCidrBlock(text, isIpv6, 128);
}

function isCidrBlock(text: string, isAddress: (text: string) => boolean, maxPrefix: number): boolean {
  const [address = "", prefix = "0", ...rest] = text.split("/", 3);
  return isAddress(address) && /^(?:0|[1-9]\d{0,2})$/.test(prefix) && Number(prefix) <= maxPrefix && rest.length === 0;
}

/** Returns the family of a valid address or subnet. */
export function getFamily(address: string): IpFamily {
  return address.includes(":") ? 6 : 4;
}

/** Normalizes a valid address, so that equal addresses are equal strings. */
export function canonicalAddress(address: string): string {
  return getFamily(address) === 4 ? address : formatIpv6Groups(parseIpv6Groups(address));
}

/** Returns the eight 16-bit groups of a valid IPv6 address. */
export function parseIpv6Groups(address: string): readonly number[] {
  return ipaddr.IPv6.parse(toHexNotation(address)).parts;
}

/** Formats eight 16-bit groups in the canonical form of RFC 5952. */
export function formatIpv6Groups(groups: readonly number[]): string {
  return new ipaddr.IPv6([...groups]).toRFC5952String();
}

/** Rewrites an embedded IPv4 address as two groups, because ipaddr.js would read "::1.2.3.4" as "::ffff:1.2.3.4". */
function toHexNotation(address: string): string {
  const start = address.lastIndexOf(":") + 1;
  if (!isIpv4(address.slice(start))) return address;
  const groups = ipaddr.IPv4.parse(address.slice(start)).toIPv4MappedAddress().parts.slice(6);
  return address.slice(0, start) + groups.map((group) => group.toString(16)).join(":");
}
