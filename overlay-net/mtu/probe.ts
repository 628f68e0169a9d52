import { concatBytes, toDataView } from "../../base/bytes.ts";
import type { SelfItem } from "../../model/task/assignment.ts";
import { meshVni } from "../ipam/vni.ts";
import { getMeshMac } from "../links/names.ts";
import { getProbeAddress } from "../mesh/liveness.ts";
import { encodeTcpPacket, headerLength, tcpFlags, tcpProtocol } from "../mesh/packet.ts";
import { encodeAddress, encodeMac } from "../netlink/address.ts";
import { encodeUint16BigEndian } from "../netlink/wire.ts";

/*
 * A path MTU probe is a mesh VXLAN packet that is built in user space, so no interface MTU limits its size. The packet
 * contains a padded TCP SYN. The peer's nftables rules respond to the SYN with a TCP reset, and that reset acknowledges
 * the probe. The probe follows the same path as task traffic. It needs no ICMP, no extra port and no process on the
 * peer.
 */

/** The probe fields that the TCP reset echoes back. */
export interface Probe {
  /** The peer's node index. */
  readonly slice: number;
  /** The path MTU being tested. */
  readonly size: number;
  /** Distinguishes the probes of different searches. */
  readonly nonce: number;
}

/** The UDP payload of a probe whose inner packet is padded to `innerSize` bytes. */
export function encodeProbe(
  self: Pick<SelfItem, "meshPool" | "slice">,
  { slice, size, nonce }: Probe,
  innerSize: number,
): Uint8Array {
  const getAddress = (nodeIndex: number): Uint8Array => encodeAddress(getProbeAddress(self.meshPool, nodeIndex));
  const packet = encodeTcpPacket(
    { from: getAddress(self.slice), to: getAddress(slice) },
    { fromPort: size, toPort: slice, sequence: nonce, flags: tcpFlags.syn },
  );
  const vxlan = Uint8Array.of(8, 0, 0, 0, 0, ...encodeUint16BigEndian(meshVni), 0);
  const ethernet = [encodeMac(getMeshMac(slice)), encodeMac(getMeshMac(self.slice)), encodeUint16BigEndian(0x0800)];
  return concatBytes([vxlan, ...ethernet, packet, new Uint8Array(innerSize - 2 * headerLength)]);
}

/** Parses the probe fields from an IPv4 response packet. Returns undefined if the packet is not a TCP packet. */
export function parseProbeResponse(packet: Uint8Array): Probe | undefined {
  if (packet.length < 2 * headerLength || packet[9] !== tcpProtocol) return undefined;
  const segment = toDataView(packet.subarray(headerLength));
  return { slice: segment.getUint16(0), size: segment.getUint16(2), nonce: segment.getUint32(8) - 1 };
}
