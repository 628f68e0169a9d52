import { getFamily, isHostAddress, isIpv4, isIpv4Block, isIpv6, isIpv6Block } from "../../base/ip/address.ts";
import { invalid } from "../../model/shared/error.ts";

/**
 * Script text for nft, `ip -batch` and `bridge -batch`. A script contains only string literals from the source code and
 * values that `token` has validated. Input from a node, a user or old state therefore cannot inject tokens or lines.
 */
export type Script = string & { readonly __kind: "script" };

export function script(literals: TemplateStringsArray, ...values: readonly Script[]): Script {
  let text = literals[0] ?? "";
  for (let at = 0; at < values.length; at += 1) text += `${values[at]}${literals[at + 1]}`;
  return text as Script; // Strings are cast to Script only in this module.
}

export function joinScripts(parts: readonly Script[], separator: "\n" | ", " | " " | "-"): Script {
  return parts.join(separator) as Script;
}

/** Validators that return a value as a single script token. Each throws INVALID for an invalid value. */
export const token = {
  address: (text: string): Script => requireValid(text, isIpv4(text), "an IPv4 address"),
  /** Validates the address of a tunnel endpoint. */
  machine: (text: string): Script => requireValid(text, isHostAddress(text), "a valid host address"),
  /** A single address or a subnet. */
  subnet: (text: string): Script => requireValid(text, isIpv4Block(text), "an IPv4 address or subnet"),
  address6: (text: string): Script => requireValid(text, isIpv6(text), "an IPv6 address"),
  subnet6: (text: string): Script => requireValid(text, isIpv6Block(text), "an IPv6 address or subnet"),
  mac: (text: string): Script => requireValid(text, /^[\da-f]{2}(?::[\da-f]{2}){5}$/.test(text), "a MAC address"),
  link: (text: string): Script => requireValid(text, /^[\w.-]{1,15}$/.test(text), "an interface name"),
  id: (text: string): Script => requireValid(text, /^[\w-]+$/.test(text), "an id"),
  path: (text: string): Script =>
    requireValid(text, /^\/[\p{L}\p{M}\p{N}_./+:@=,~%-]+$/u.test(text), "a path without whitespace"),
  protocol: (text: string): Script =>
    requireValid(text, /^(?:tcp|udp|sctp)$/.test(text), "a protocol with ports (tcp, udp or sctp)"),
  port: (value: number): Script => requireValid(`${value}`, isInRange(value, 1, 65_535), "a port"),
  vni: (value: number): Script => requireValid(`${value}`, isInRange(value, 1, 2 ** 24 - 1), "a VXLAN identifier"),
  mtu: (value: number): Script => requireValid(`${value}`, isMtu(value), "an MTU from 68 to 65535"),
  /** A table number, group number or list index. */
  number: (value: number): Script => requireValid(`${value}`, isInRange(value, 0, 2 ** 32 - 1), "a whole number"),
  mark: (value: number): Script =>
    requireValid(`0x${value.toString(16).padStart(8, "0")}`, isInRange(value, 0, 2 ** 32 - 1), "a packet's mark"),
} as const;

/** Whether the kernel accepts this MTU for Skein's interfaces. */
export function isMtu(value: number): boolean {
  return isInRange(value, 68, 65_535);
}

function isInRange(value: number, first: number, last: number): boolean {
  return Number.isInteger(value) && value >= first && value <= last;
}

function requireValid(text: string, isValid: boolean, expected: string): Script {
  if (!isValid) throw invalid(`${JSON.stringify(text.slice(0, 100))} is not ${expected}`);
  return text as Script;
}

/** The nftables keywords that differ between IPv4 and IPv6. */
export const familyKeywords = {
  4: { ip: script`ip`, type: script`ipv4_addr`, icmp: script`icmp`, address: token.address, subnet: token.subnet },
  6: { ip: script`ip6`, type: script`ipv6_addr`, icmp: script`icmpv6`, address: token.address6, subnet: token.subnet6 },
} as const;

/** Validates an IPv4 or IPv6 address and returns it as a script token. */
export function toAddressToken(address: string): Script {
  return familyKeywords[getFamily(address)].address(address);
}
