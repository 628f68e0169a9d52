import { familyOf, type IpFamily } from "../../base/ip/address.ts";
import type { UdpFlow } from "../udp-flow.ts";
import { addressIn, kernelFamily } from "./address.ts";
import { attributesIn, messageOf, viewOf } from "./wire.ts";

/** A UDP conntrack entry, with the tuple that identifies it to the kernel. */
export interface TrackedFlow extends UdpFlow {
  readonly identity: Uint8Array;
}

const [list, remove, statistics] = [0x101, 0x102, 0x105];
const nested = 0x8000;
const udp = 17;
const startOf = (family: IpFamily): Uint8Array => Uint8Array.of(kernelFamily[family], 0, 0, 0);
const inet = startOf(4);
const attribute = { original: 1, reply: 2 } as const;

/** Builds the request that dumps all conntrack entries of one family. */
export function flowsRequest(family: IpFamily, sequence: number): Uint8Array {
  return messageOf({ type: list, flags: 0x301, sequence }, startOf(family), []);
}

/**
 * Builds the request for the namespace's conntrack entry count. It requests an acknowledgement, because the response is
 * flagged as multipart.
 */
export function flowCountRequest(sequence: number): Uint8Array {
  return messageOf({ type: statistics, flags: 0x5, sequence }, inet, []);
}

export function flowCountOf(body: Uint8Array): number {
  const count = attributesIn(body, inet.length).get(1);
  return count?.length === 4 ? viewOf(count).getUint32(0) : 0;
}

/** Builds the request that deletes the flow's conntrack entry. */
export function forgetRequest({ identity, address }: TrackedFlow, sequence: number): Uint8Array {
  return messageOf({ type: remove, flags: 0x5, sequence }, startOf(familyOf(address)), [
    [attribute.original | nested, identity],
  ]);
}

/** Returns undefined for a non-UDP entry. */
export function flowOf(body: Uint8Array): TrackedFlow | undefined {
  const attributes = attributesIn(body, inet.length);
  const identity = attributes.get(attribute.original);
  const reply = attributes.get(attribute.reply);
  if (identity === undefined || reply === undefined) return undefined;
  const [asked, answering] = [endsOf(identity), endsOf(reply)];
  if (asked.protocol !== udp) return undefined;
  return {
    address: asked.to,
    port: asked.toPort,
    backend: answering.from,
    backendPort: answering.fromPort,
    identity: identity.slice(),
  };
}

function endsOf(tuple: Uint8Array) {
  const parts = attributesIn(tuple);
  const addresses = attributesIn(parts.get(1) ?? new Uint8Array());
  const ports = attributesIn(parts.get(2) ?? new Uint8Array());
  return {
    from: addressIn(addresses.get(1) ?? addresses.get(3)) ?? "",
    to: addressIn(addresses.get(2) ?? addresses.get(4)) ?? "",
    protocol: ports.get(1)?.[0],
    fromPort: port(ports.get(2)),
    toPort: port(ports.get(3)),
  } as const;
}

function port(bytes: Uint8Array | undefined): number {
  return bytes?.length === 2 ? viewOf(bytes).getUint16(0) : 0;
}
