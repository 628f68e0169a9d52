import { toDataView } from "../../base/bytes.ts";
import { formatIpv6Groups, getFamily, type IpFamily } from "../../base/ip/address.ts";
import { formatAddress, parseAddress, parseInterface } from "../../model/shared/ipv4.ts";
import { parseAddress6, parseInterface6 } from "../../model/shared/ipv6.ts";

/** AF_INET and AF_INET6. */
export const kernelFamily: Readonly<Record<IpFamily, number>> = { 4: 2, 6: 10 };

/** Encodes an address as 4 or 16 bytes. */
export function encodeAddress(address: string): Uint8Array {
  if (getFamily(address) === 6) {
    const number = parseAddress6(address);
    return Uint8Array.from({ length: 16 }, (_, at) => Number((number >> BigInt(120 - 8 * at)) & 255n));
  }
  const number = parseAddress(address);
  return Uint8Array.of(number >>> 24, (number >>> 16) & 255, (number >>> 8) & 255, number & 255);
}

/** Decodes an IPv4 or IPv6 address into its canonical string. */
export function decodeAddress(bytes: Uint8Array | undefined): string | undefined {
  if (bytes?.length === 4) return formatAddress(toDataView(bytes).getUint32(0));
  if (bytes?.length !== 16) return undefined;
  const view = toDataView(bytes);
  return formatIpv6Groups(Array.from({ length: 8 }, (_, at) => view.getUint16(2 * at)));
}

/** Returns the prefix length of a subnet, or the full length for a single address. */
export function getPrefixLength(block: string): number {
  if (getFamily(block) === 6) return block.includes("/") ? parseInterface6(block).prefix : 128;
  return block.includes("/") ? parseInterface(block).prefix : 32;
}

export function encodeMac(mac: string): Uint8Array {
  return Uint8Array.from(mac.split(":"), (part) => Number.parseInt(part, 16));
}
