import { toDataView } from "../../base/bytes.ts";
import type { TaskId } from "../../model/shared/id.ts";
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
 * - A primary report is sent only by the nodes that have a service with a `primary` check.
 */

export type PeerMessage = { readonly nodeIndex: number } & (
  | { readonly sequence: number }
  | { readonly downTasks: readonly string[] }
  | { readonly report: PrimaryReport }
);

export interface PrimaryReport {
  /** The tags of the sender's tasks that pass their `primary` check. */
  readonly primaries: readonly string[];
  /** The indexes of the nodes that do not respond to the sender's probes. */
  readonly silentNodes: readonly number[];
}

/** Distinguishes liveness probes from MTU probes, whose source port is a packet size. */
const probePort = 9;
/** The IP protocol numbers that RFC 3692 leaves to private use. */
const [announcementProtocol, reportProtocol] = [253, 254];
const tagLength = 4;
const maxTags = 256;
const maxSilentNodes = 32;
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

/** The payload has the tags, a line break, and the node indexes in decimal. */
export function encodePrimaryReport(addresses: PacketAddresses, { primaries, silentNodes }: PrimaryReport): Uint8Array {
  const text = `${primaries.slice(0, maxTags - 2 * maxSilentNodes).join("")}\n${silentNodes.slice(0, maxSilentNodes).join()}`;
  return encodeIpPacket(addresses, reportProtocol, new TextEncoder().encode(text));
}

/** Parses a probe response, an announcement or a report. `meshBase` is the first address of the mesh pool. */
export function parsePeerMessage(packet: Uint8Array, meshBase: number): PeerMessage | undefined {
  if (packet.length < headerLength || packet[15] !== 255) return undefined;
  const view = toDataView(packet);
  const nodeIndex = Math.floor((view.getUint32(12) - meshBase) / 256);
  if (packet[9] === announcementProtocol || packet[9] === reportProtocol) {
    const [text = "", indexes = ""] = new TextDecoder()
      .decode(packet.subarray(headerLength, view.getUint16(2)))
      .split("\n");
    const tags = text.match(new RegExp(`.{${tagLength}}`, "g")) ?? [];
    if (packet[9] === announcementProtocol) return { nodeIndex, downTasks: tags };
    return { nodeIndex, report: { primaries: tags, silentNodes: indexes.match(/\d+/g)?.map(Number) ?? [] } };
  }
  if (packet[9] !== tcpProtocol || packet.length < 2 * headerLength) return undefined;
  if (view.getUint16(headerLength + 2) !== probePort) return undefined;
  return { nodeIndex, sequence: view.getUint32(headerLength + 8) - 1 };
}
