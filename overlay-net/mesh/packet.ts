import { toDataView } from "../../base/bytes.ts";

/** The source and destination of an IP packet, each with 4 or 16 bytes. */
export interface PacketAddresses {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
}

export interface TcpHeader {
  readonly fromPort: number;
  readonly toPort: number;
  readonly sequence: number;
  readonly flags: number;
}

export const tcpProtocol = 6;
export const tcpFlags = { syn: 0x02, ack: 0x10 } as const;
/** The length of an IPv4 header, and of a TCP header, without options. */
export const headerLength = 20;
const hopLimit = 64;

export function encodeIpPacket({ from, to }: PacketAddresses, protocol: number, payload: Uint8Array): Uint8Array {
  const isIpv4 = from.length === 4;
  const start = isIpv4 ? headerLength : 40;
  const packet = new Uint8Array(start + payload.length);
  const view = toDataView(packet);
  packet.set(isIpv4 ? [0x45, 0, 0, 0, 0, 0, 0, 0, hopLimit, protocol] : [0x60, 0, 0, 0, 0, 0, protocol, hopLimit]);
  packet.set(from, start - 2 * from.length);
  packet.set(to, start - to.length);
  if (isIpv4) {
    view.setUint16(2, packet.length);
    view.setUint16(10, toChecksum(sumWords(packet)));
  } else view.setUint16(4, payload.length);
  packet.set(payload, start);
  return packet;
}

/** Encodes an IP packet with an empty TCP segment. */
export function encodeTcpPacket(addresses: PacketAddresses, header: TcpHeader): Uint8Array {
  const segment = new Uint8Array(headerLength);
  const view = toDataView(segment);
  view.setUint16(0, header.fromPort);
  view.setUint16(2, header.toPort);
  view.setUint32(4, header.sequence);
  view.setUint16(12, 0x5000 | header.flags);
  const pseudoHeaderSum = sumWords(addresses.from) + sumWords(addresses.to) + tcpProtocol + headerLength;
  view.setUint16(16, toChecksum(pseudoHeaderSum + sumWords(segment)));
  return encodeIpPacket(addresses, tcpProtocol, segment);
}

function sumWords(bytes: Uint8Array): number {
  let sum = 0;
  for (let at = 0; at < bytes.length; at += 2) sum += (bytes[at] ?? 0) * 256 + (bytes[at + 1] ?? 0);
  return sum;
}

function toChecksum(sum: number): number {
  return (0xffff - (sum % 0xffff)) % 0xffff;
}
