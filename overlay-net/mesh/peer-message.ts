import { toDataView } from "../../base/bytes.ts";
import type { TaskId } from "../../base/id.ts";
import {
  encodeIpPacket,
  encodeTcpPacket,
  headerLength,
  type PacketAddresses,
  tcpFlags,
  tcpProtocol,
} from "./packet.ts";

/*
 * The packets that nodes exchange between their probe addresses. A task or client can neither send from nor to such an
 * address.
 *
 * - A liveness probe is a TCP SYN, to which the peer's kernel responds with a reset. Unlike ICMP errors, resets are not
 *   rate-limited.
 * - An announcement lists all backends that are down on the sender.
 */

export type PeerMessage = { readonly nodeIndex: number } & (
  | { readonly sequence: number }
  | { readonly downTasks: readonly string[] }
);

/** Distinguishes liveness probes from MTU probes, whose source port is a packet size. */
const probePort = 9;
/** An IP protocol number that RFC 3692 leaves to private use. */
const announcementProtocol = 253;
const tagLength = 4;
const maxTags = 256;
export const maxPeerMessageBytes = headerLength + tagLength * maxTags;

/** Identifies a task among the tasks of its node. The tag is short, so that all of a node's tasks fit into one packet. */
export function getTaskTag(id: TaskId): string {
  return id.slice(-tagLength).padStart(tagLength);
}

export function encodeLivenessProbe(addresses: PacketAddresses, sequence: number): Uint8Array {
  return encodeTcpPacket(addresses, { fromPort: probePort, toPort: probePort, sequence, flags: tcpFlags.syn });
}

export function encodeAnnouncement(addresses: PacketAddresses, downTasks: readonly string[]): Uint8Array {
  return encodeIpPacket(
    addresses,
    announcementProtocol,
    new TextEncoder().encode(downTasks.slice(0, maxTags).join("")),
  );
}

/** Parses a probe response or an announcement. `meshBase` is the first address of the mesh pool. */
export function parsePeerMessage(packet: Uint8Array, meshBase: number): PeerMessage | undefined {
  if (packet.length < headerLength || packet[15] !== 255) return undefined;
  const view = toDataView(packet);
  const nodeIndex = Math.floor((view.getUint32(12) - meshBase) / 256);
  if (packet[9] === announcementProtocol) {
    const tags = new TextDecoder().decode(packet.subarray(headerLength, view.getUint16(2)));
    return { nodeIndex, downTasks: tags.match(new RegExp(`.{${tagLength}}`, "g")) ?? [] };
  }
  if (packet[9] !== tcpProtocol || packet.length < 2 * headerLength) return undefined;
  if (view.getUint16(headerLength + 2) !== probePort) return undefined;
  return { nodeIndex, sequence: view.getUint32(headerLength + 8) - 1 };
}
