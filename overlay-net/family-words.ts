import { familyOf } from "../base/ip/address.ts";
import { type Script, script, word } from "./script.ts";

/** The nftables keywords that differ between IPv4 and IPv6. */
export const familyWords = {
  4: { ip: script`ip`, type: script`ipv4_addr`, icmp: script`icmp`, address: word.address, subnet: word.subnet },
  6: { ip: script`ip6`, type: script`ipv6_addr`, icmp: script`icmpv6`, address: word.address6, subnet: word.subnet6 },
} as const;

/** Validates an IPv4 or IPv6 address and returns it as a script token. */
export function anyAddress(address: string): Script {
  return familyWords[familyOf(address)].address(address);
}
