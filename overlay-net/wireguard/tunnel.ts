import { getFamily } from "../../base/ip/address.ts";
import { isMeshEncrypted } from "../../model/network/encryption.ts";
import type { PeerItem, SelfItem } from "../../model/task/assignment.ts";

/*
 * The WireGuard device is the only interface in a dedicated network namespace, which also holds the UDP sockets of
 * encrypted VXLANs. Unencrypted traffic therefore cannot enter or leave that namespace, and no routes or firewall rules
 * are needed to enforce this.
 */

export const wireguardLink = "skein-wg";
/** The WireGuard overhead in bytes over IPv6. Over IPv4 it is 60 bytes plus up to 15 bytes of padding. */
export const wireguardOverhead = 80;

/**
 * Returns a node's address inside the WireGuard tunnel. Tunnel addresses come from a reserved range, so a VXLAN's local
 * address shows whether the VXLAN is encrypted.
 */
export function getTunnelAddress(slice: number): string {
  return `240.0.${slice >>> 8}.${slice & 255}`;
}

/** Returns the node's VXLAN tunnel endpoint. */
export function getVxlanEndpoint(
  node: Pick<PeerItem, "slice" | "dataPathAddress">,
  isEncrypted: boolean | undefined,
): string {
  return isEncrypted === true ? getTunnelAddress(node.slice) : node.dataPathAddress;
}

/** This node's settings for sending VXLAN packets. */
export interface VxlanSender extends SelfItem {
  /** True if the data path address is not assigned to any of the host's interfaces. */
  readonly isBehindNat?: boolean;
}

/**
 * Returns the source address of this node's VXLAN packets. If the result is the wildcard address, the routing table
 * chooses the source.
 */
export function getVxlanSource(self: VxlanSender, isEncrypted: boolean | undefined): string {
  if (isEncrypted === true || self.isBehindNat !== true) return getVxlanEndpoint(self, isEncrypted);
  return getFamily(self.dataPathAddress) === 6 ? "::" : "0.0.0.0";
}

/** Returns the MTU inside a VXLAN, given the MTU of an unencrypted VXLAN. */
export function getOverlayMtu(unencryptedMtu: number, isEncrypted: boolean | undefined): number {
  return isEncrypted === true ? unencryptedMtu - wireguardOverhead : unencryptedMtu;
}

/** The MTU is lowered in the first phase, so that it is already right when the first packet is encrypted. */
export function hasTunnelMtu(self: SelfItem, isEncrypted: boolean | undefined): boolean {
  return isEncrypted === true || self.encryption?.phase !== undefined;
}

export function getMeshMtu(self: SelfItem, unencryptedMtu: number): number {
  return getOverlayMtu(unencryptedMtu, hasTunnelMtu(self, isMeshEncrypted(self)));
}

/**
 * Returns whether this node may rotate its key pair to the given generation. Nodes rotate one at a time to avoid packet
 * loss. WireGuard queues packets while one peer changes its key, but drops packets if both peers change their keys at
 * once.
 */
export function isNextToRotate(slice: number, peers: readonly PeerItem[], generation: number): boolean {
  return peers.every((peer) => peer.slice >= slice || (peer.wireguard?.generation ?? generation) === generation);
}

/** Returns the mount path of the WireGuard namespace. */
export function getTunnelNamespacePath(directory: string): string {
  return `${directory}/tunnel`;
}
