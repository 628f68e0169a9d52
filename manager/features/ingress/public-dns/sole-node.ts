import { isIpv4 } from "../../../../base/ip/address.ts";
import { isInRange, parseIpRange } from "../../../../base/ip/range.ts";
import { getPublicAddresses, isInternetAddress, listClusterAddresses } from "../../../../model/http/public-address.ts";
import type { Node } from "../../../../model/node/node.ts";

export interface SoleNode {
  readonly node: Node;
  /** False if only the node's subnets match. The address may then be a floating IP. */
  readonly isCertain: boolean;
}

export function listKnownAddresses(node: Node): readonly string[] {
  return [...getPublicAddresses(node), ...listClusterAddresses(node)];
}

/**
 * Returns the node on which a host with these addresses depends, or the candidates for that node. An address of no node
 * is assumed to belong to a load balancer, a CDN or a floating IP.
 */
export function findSoleNodes(nodes: readonly Node[], resolved: readonly string[]): readonly SoleNode[] {
  // AAAA records do not help the clients without IPv6.
  const addresses = resolved.some(isIpv4) ? resolved.filter(isIpv4) : resolved;
  const owners = addresses.map((address) => nodes.filter((node) => listKnownAddresses(node).includes(address)));
  if (owners.every((found) => found.length > 0)) {
    const distinct = [...new Set(owners.flat())];
    return distinct.length === 1 ? distinct.map((node) => ({ node, isCertain: true })) : [];
  }
  // `machine init` prefers private addresses, so the public address of a node is often unknown.
  const [address = ""] = addresses;
  if (addresses.length > 1 || !isInternetAddress(address)) return [];
  return nodes
    .filter((node) => getPublicAddresses(node).length === 0 && isInHostSubnet(node, address))
    .map((node) => ({ node, isCertain: false }));
}

function isInHostSubnet({ description }: Node, address: string): boolean {
  return (description?.networks ?? [])
    .flatMap((block) => parseIpRange(block) ?? [])
    .some((range) => isInRange(address, range));
}
