import { toDataView } from "../../base/bytes.ts";
import { getFamily, type IpFamily } from "../../base/ip/address.ts";
import type { UdpFlow } from "../nft/udp-flow.ts";
import { decodeAddress, kernelFamily } from "./address.ts";
import { encodeMessage, parseAttributes } from "./wire.ts";

/** A conntrack entry, with the tuple that identifies it to the kernel. */
export interface TrackedFlow extends UdpFlow {
  readonly identity: Uint8Array;
  /** The destination of the replies, before any SNAT is undone. */
  readonly client: string;
  readonly clientPort: number;
  readonly hasReply: boolean;
}

const [list, remove, statistics] = [0x101, 0x102, 0x105];
const nestedFlag = 0x8000;
const protocolNumbers = { tcp: 6, udp: 17 } as const;
/** IPS_SEEN_REPLY, in the last byte of the status. */
const seenReplyFlag = 2;
const encodeHeader = (family: IpFamily): Uint8Array => Uint8Array.of(kernelFamily[family], 0, 0, 0);
const ipv4Header = encodeHeader(4);
const attribute = { original: 1, reply: 2, status: 3 } as const;

/** Builds the request that dumps all conntrack entries of one family. */
export function buildFlowsRequest(family: IpFamily, sequence: number): Uint8Array {
  return encodeMessage({ type: list, flags: 0x301, sequence }, encodeHeader(family), []);
}

/**
 * Builds the request for the number of conntrack entries in the namespace. The request asks for an acknowledgement,
 * which tells the reader that the response is complete. The reader needs this final message, because the kernel marks
 * the response as multipart.
 */
export function buildFlowCountRequest(sequence: number): Uint8Array {
  return encodeMessage({ type: statistics, flags: 0x5, sequence }, ipv4Header, []);
}

export function parseFlowCount(body: Uint8Array): number {
  const count = parseAttributes(body, ipv4Header.length).get(1);
  return count?.length === 4 ? toDataView(count).getUint32(0) : 0;
}

/** Builds the request that deletes the flow's conntrack entry. */
export function buildDeleteFlowRequest({ identity, address }: TrackedFlow, sequence: number): Uint8Array {
  return encodeMessage({ type: remove, flags: 0x5, sequence }, encodeHeader(getFamily(address)), [
    [attribute.original | nestedFlag, identity],
  ]);
}

/** Returns undefined for an entry of another protocol. */
export function parseFlow(body: Uint8Array, protocol: "tcp" | "udp"): TrackedFlow | undefined {
  const attributes = parseAttributes(body, ipv4Header.length);
  const identity = attributes.get(attribute.original);
  const reply = attributes.get(attribute.reply);
  if (identity === undefined || reply === undefined) return undefined;
  const [originalTuple, replyTuple] = [parseTuple(identity), parseTuple(reply)];
  if (originalTuple.protocol !== protocolNumbers[protocol]) return undefined;
  return {
    address: originalTuple.to,
    port: originalTuple.toPort,
    backend: replyTuple.from,
    backendPort: replyTuple.fromPort,
    client: replyTuple.to,
    clientPort: replyTuple.toPort,
    hasReply: ((attributes.get(attribute.status)?.[3] ?? 0) & seenReplyFlag) !== 0,
    identity: identity.slice(),
  };
}

function parseTuple(tuple: Uint8Array) {
  const parts = parseAttributes(tuple);
  const addresses = parseAttributes(parts.get(1) ?? new Uint8Array());
  const ports = parseAttributes(parts.get(2) ?? new Uint8Array());
  return {
    from: decodeAddress(addresses.get(1) ?? addresses.get(3)) ?? "",
    to: decodeAddress(addresses.get(2) ?? addresses.get(4)) ?? "",
    protocol: ports.get(1)?.[0],
    fromPort: decodePort(ports.get(2)),
    toPort: decodePort(ports.get(3)),
  } as const;
}

function decodePort(bytes: Uint8Array | undefined): number {
  return bytes?.length === 2 ? toDataView(bytes).getUint16(0) : 0;
}
