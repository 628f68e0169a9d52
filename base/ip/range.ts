import ipaddr from "ipaddr.js";
import { isIpv4, isIpv6, parseIpv6Groups } from "./address.ts";

type Address = ipaddr.IPv4 | ipaddr.IPv6;

/** An IPv4 or IPv6 CIDR block. A single address is represented as a /32 or /128 block. */
export interface IpRange {
  readonly address: Address;
  readonly prefix: number;
}

/** Parses an address or a CIDR block. Returns undefined for any other string. */
export function parseIpRange(text: string): IpRange | undefined {
  const [addressText = "", prefixText, ...rest] = text.split("/", 3);
  const address = parseAddress(addressText);
  if (address === undefined || rest.length > 0) return undefined;
  const maxPrefix = address.kind() === "ipv4" ? 32 : 128;
  if (prefixText === undefined) return { address, prefix: maxPrefix };
  const prefix = Number(prefixText);
  return /^\d{1,3}$/.test(prefixText) && prefix <= maxPrefix ? { address, prefix } : undefined;
}

/** Checks whether the range contains the address. An invalid address is in no range. */
export function isInRange(text: string, range: IpRange): boolean {
  const address = parseAddress(text);
  return address?.kind() === range.address.kind() && address.match(range.address, range.prefix);
}

/** An IPv4-mapped IPv6 address is treated as IPv4, as in Go. */
function parseAddress(text: string): Address | undefined {
  if (isIpv4(text)) return ipaddr.IPv4.parse(text);
  if (!isIpv6(text)) return undefined;
  const address = new ipaddr.IPv6([...parseIpv6Groups(text)]);
  return address.isIPv4MappedAddress() ? address.toIPv4Address() : address;
}
