import { isIpv4Block, isIpv6Block } from "../../base/ip/address.ts";
import { limits } from "../../base/limit.ts";
import type { Labels } from "../cluster/meta.ts";

/**
 * Service label that restricts published ports to the given node addresses. By default, ports are published on all
 * nodes.
 */
export const publishOnLabel = "skein.publish-on";

/** Returns the addresses and subnets in the label, or undefined if the ports are published everywhere. */
export function parsePublishOn(labels: Labels): readonly string[] | undefined {
  return labels[publishOnLabel]?.split(",").map((part) => part.trim());
}

/** Returns whether every entry is an address or subnet, and therefore safe to use in nftables rules. */
export function isValidPublishOn(text: string): boolean {
  return text.split(",").every((part) => isBlock(part.trim()));
}

function isBlock(text: string): boolean {
  return text.length <= limits.addressLengthMax && (isIpv4Block(text) || isIpv6Block(text));
}
