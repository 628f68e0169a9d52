import { getFamily } from "../../base/ip/address.ts";
import { type Script, script, token } from "./script.ts";

/** The nftables keywords that differ between IPv4 and IPv6. */
export const familyKeywords = {
  4: { ip: script`ip`, type: script`ipv4_addr`, icmp: script`icmp`, address: token.address, subnet: token.subnet },
  6: { ip: script`ip6`, type: script`ipv6_addr`, icmp: script`icmpv6`, address: token.address6, subnet: token.subnet6 },
} as const;

/** Validates an IPv4 or IPv6 address and returns it as a script token. */
export function toAddressToken(address: string): Script {
  return familyKeywords[getFamily(address)].address(address);
}
