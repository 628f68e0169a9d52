import { familyOf } from "../base/ip/address.ts";
import { isMeshEncrypted } from "../model/network/encryption.ts";
import type { Assignments, PeerItem, SelfItem } from "../model/task/assignment.ts";

/*
 * WireGuard's device is the only interface of a network namespace of its own, and encrypted VXLANs have their UDP sockets there. So no
 * route or packet rule is needed to keep clear text in or out: there is no other way.
 */

export const wireguardLink = "skein-wg";
/** The bytes that WireGuard adds to a packet over IPv6. Over IPv4 it is 60 and up to 15 of padding. */
export const wireguardOverhead = 80;

/** A node's address inside WireGuard. The range is reserved, so a VXLAN's local address tells whether it is encrypted. */
export function tunnelAddress(slice: number): string {
  return `240.0.${slice >>> 8}.${slice & 255}`;
}

/** Where a VXLAN ends on that node. */
export function vxlanEnd(node: Pick<PeerItem, "slice" | "dataPathAddress">, isEncrypted: boolean | undefined): string {
  return isEncrypted === true ? tunnelAddress(node.slice) : node.dataPathAddress;
}

/** This node as the sender of VXLAN packets. */
export interface VxlanSender extends SelfItem {
  /** The host does not have its data path address. */
  readonly isBehindNat?: boolean;
}

/** The source address of this node's VXLAN packets. With the wildcard address, the routing table chooses the source. */
export function vxlanSource(self: VxlanSender, isEncrypted: boolean | undefined): string {
  if (isEncrypted === true || self.isBehindNat !== true) return vxlanEnd(self, isEncrypted);
  return familyOf(self.dataPathAddress) === 6 ? "::" : "0.0.0.0";
}

/** The MTU inside a VXLAN, given that of a plain one. */
export function overlayMtu(plainMtu: number, isEncrypted: boolean | undefined): number {
  return isEncrypted === true ? plainMtu - wireguardOverhead : plainMtu;
}

export function meshMtu(self: SelfItem, plainMtu: number): number {
  return overlayMtu(plainMtu, isMeshEncrypted(self));
}

/**
 * Whether this node may replace its key pair with one of that generation. Nodes go one after the other: WireGuard holds packets back while
 * one end of a pair changes its key, but would drop them if both did.
 */
export function isTurnToRotate(slice: number, peers: readonly PeerItem[], generation: number): boolean {
  return peers.every((peer) => peer.slice >= slice || (peer.wireguard?.generation ?? generation) === generation);
}

/** Keeps the last settings while a leader of a former version names none, so that the mesh does not fall back to clear text. */
export function withKnownEncryption(assignments: Assignments, known: SelfItem | undefined): Assignments {
  const self = assignments.get("self");
  if (self?.kind !== "self" || self.encryption !== undefined || known?.encryption === undefined) return assignments;
  if (known.nodeId !== self.nodeId) return assignments;
  return new Map(assignments).set("self", { ...self, encryption: known.encryption });
}

/** Where WireGuard's namespace is mounted, in the folder of its files. */
export function tunnelNamespace(folder: string): string {
  return `${folder}/tunnel`;
}
