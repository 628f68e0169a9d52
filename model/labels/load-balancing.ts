import { isIpv4Block, isIpv6Block } from "../../base/ip/address.ts";
import { limits } from "../../base/limit.ts";
import type { Labels } from "../cluster/meta.ts";

/**
 * Service label that restricts published ports to the given node addresses. By default, and with the value
 * "all", ports are published on all addresses.
 */
export const publishOnLabel = "skein.publish-on";

/** Returns the addresses and subnets in the label, or undefined if the ports are published everywhere. */
export function parsePublishOn(labels: Labels): readonly string[] | undefined {
  const text = labels[publishOnLabel] ?? "all";
  return text === "all" ? undefined : text.split(",").map((part) => part.trim());
}

/** Returns whether the value is "all", or has only addresses and subnets, which are safe to use in nftables rules. */
export function isValidPublishOn(text: string): boolean {
  return text === "all" || text.split(",").every((part) => isAddressOrSubnet(part.trim()));
}

function isAddressOrSubnet(text: string): boolean {
  return text.length <= limits.addressLengthMax && (isIpv4Block(text) || isIpv6Block(text));
}

/**
 * Service label: `client-ip` sends all connections from the same client address to the same task, for as long as that
 * task runs.
 */
export const stickyLabel = "skein.sticky";

export function isSticky(labels: Labels): boolean {
  return labels[stickyLabel] === "client-ip";
}

/** Service label: with "relay", nodes accept IPv6 clients and proxy them to the tasks over IPv4. */
export const publishIpv6Label = "skein.publish-ipv6";

export function usesIpv6Relay(labels: Labels): boolean {
  return labels[publishIpv6Label] === "relay";
}
