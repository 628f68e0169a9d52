import { canonicalAddress, isHostAddress, isIpAddress } from "../../base/ip/address.ts";
import { isPrivateAddress } from "../../base/ip/private.ts";
import { splitHostPort } from "../network/host-port.ts";
import type { Node } from "../node/node.ts";

/** Node label: the addresses at which clients reach the node, separated by commas. */
export const publicAddressLabel = "skein.public-address";
export const maxPublicAddresses = 4;

/** Returns undefined if the label's value is invalid. Private addresses are valid, because a site may serve a LAN. */
export function parsePublicAddresses(text: string): readonly string[] | undefined {
  const parts = text.split(",").map((part) => part.trim());
  if (parts.length > maxPublicAddresses || !parts.every(isIpAddress)) return undefined;
  const addresses = [...new Set(parts.map(canonicalAddress))];
  return addresses.every(isRoutable) ? addresses : undefined;
}

/** Returns the addresses in the node's label, or else its advertised address if that address is public. */
export function getPublicAddresses(node: Node): readonly string[] {
  const label = node.spec.Labels[publicAddressLabel];
  if (label !== undefined) return parsePublicAddresses(label) ?? [];
  return listClusterAddresses(node).filter(isInternetAddress).slice(0, 1);
}

/** Returns the addresses that the node advertises to other nodes, except for loopback addresses. */
export function listClusterAddresses({ manager, dataPathAddress }: Node): readonly string[] {
  return [dataPathAddress, splitHostPort(manager?.address ?? "").host].filter(
    (address) => isRoutable(address) && !isLoopback(address),
  );
}

export function isInternetAddress(address: string): boolean {
  return !isPrivateAddress(address) && !isLoopback(address);
}

function isLoopback(address: string): boolean {
  return address.startsWith("127.");
}

function isRoutable(address: string): boolean {
  return isHostAddress(address) && !/^(0|169\.254|2[45]\d)\./.test(address);
}
