import { isIpv4Block, isIpv6Block } from "../base/ip/address.ts";
import { limits } from "../base/limit.ts";
import type { Labels } from "./meta.ts";

/** Label on a service: the addresses of the nodes that answer on its published ports. Without it, all nodes do. */
export const publishOnLabel = "skein.publish-on";

/** Addresses and subnets, as the label names them; undefined for all. */
export function publishOnOf(labels: Labels): readonly string[] | undefined {
  return labels[publishOnLabel]?.split(",").map((part) => part.trim());
}

/** Whether all parts are addresses or subnets, which can be put into packet filter rules as they are. */
export function isPublishOn(text: string): boolean {
  return text.split(",").every((part) => isBlock(part.trim()));
}

function isBlock(text: string): boolean {
  return text.length <= limits.addressLengthMax && (isIpv4Block(text) || isIpv6Block(text));
}
