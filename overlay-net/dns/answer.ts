import { getFamily } from "../../base/ip/address.ts";
import { encodeAddress } from "../netlink/address.ts";
import { type DnsQuery, headerBytes, isQuery, recordTypes } from "./message.ts";
import { lookUpAddresses, lookUpPointer, type Zone } from "./zone.ts";

/** The result of a DNS query: records, or an error code. */
export interface DnsAnswer {
  readonly code: keyof typeof responseCodes;
  readonly addresses?: readonly string[];
  /** The name for a reverse lookup. */
  readonly pointer?: string;
}

/** Options for encoding a response. `rotation` selects the first address. */
export interface ResponseOptions {
  readonly protocol: "udp" | "tcp";
  readonly rotation: number;
}

const responseCodes = { ok: 0, formatError: 1, serverFailure: 2, unknownName: 3, refused: 5 } as const;
/** The TTL is short, so that clients quickly stop using a task that is no longer ready. */
const ttlSeconds = 5;
const flag = { response: 0x8000, authoritative: 0x0400, truncated: 0x0200, recursionAvailable: 0x0080 } as const;
/** The header bits that a response copies from the query: opcode and "recursion desired". */
const copiedQueryFlagsMask = 0x7900;
const maxMessageBytes = 65_535;
/** The size of a record header: name pointer, type, class, TTL and data length. */
const recordHeaderBytes = 12;

/**
 * Resolves a query against the cluster's DNS names that are visible to `client`. Returns undefined for an unknown name.
 */
export function resolveClusterName(
  zone: Zone,
  client: string,
  { name, type }: Pick<DnsQuery, "name" | "type">,
): DnsAnswer | undefined {
  if (type === recordTypes.PTR) {
    const pointer = lookUpPointer(zone, client, name);
    return pointer === undefined ? undefined : { code: "ok", pointer };
  }
  const addresses = lookUpAddresses(zone, client, name, type === recordTypes.AAAA ? 6 : 4);
  if (addresses === undefined) return undefined;
  // The name exists but has no record of the requested type (MX, TXT, …), so the response is empty instead of NXDOMAIN.
  return type === recordTypes.A || (type === recordTypes.AAAA && addresses.length > 0)
    ? { code: "ok", addresses }
    : { code: "ok" };
}

/**
 * Decides whether the client's external queries may be forwarded. Returns undefined if they may, and otherwise the
 * response to send. The callback reports whether a container is also on a non-Skein network.
 */
export function getForwardingDeniedResponse(
  zone: Zone,
  client: string,
  hasOtherEgress: (client: string) => boolean,
): DnsAnswer | undefined {
  if (client === zone.self) return undefined;
  const task = zone.tasks.get(client);
  // If the service has custom DNS servers, respond with REFUSED. The engine then queries those servers from inside the
  // container.
  if (task === undefined || task.hasNameservers) return { code: "refused" };
  // Do not forward queries from an internal network, because they could leak data. Respond with NXDOMAIN instead of
  // REFUSED, because musl (Alpine) ignores REFUSED and waits five seconds.
  return task.confined && !hasOtherEgress(client) ? { code: "unknownName" } : undefined;
}

/**
 * Encodes a response with as many addresses as fit in the message. A truncated UDP response has the TC flag, so that
 * clients can retry over TCP.
 */
export function encodeResponse(
  { head, datagramMax }: DnsQuery,
  answer: DnsAnswer,
  { protocol, rotation }: ResponseOptions,
): Uint8Array {
  const { addresses = [], pointer } = answer;
  const [type, bytes] = getFamily(addresses[0] ?? "") === 4 ? [recordTypes.A, 4] : [recordTypes.AAAA, 16];
  const addressRecordBytes = recordHeaderBytes + bytes;
  const capacity = Math.floor(
    ((protocol === "udp" ? datagramMax : maxMessageBytes) - head.length) / addressRecordBytes,
  );
  const isTruncated = protocol === "udp" && addresses.length > capacity;
  const count = Math.min(addresses.length, capacity);
  const first = count < addresses.length ? getScatteredIndex(rotation, addresses.length) : rotation;
  const chosenAddresses = Array.from(
    { length: count },
    (_, index) => addresses[(first + index) % addresses.length] ?? "",
  );
  const records = [
    ...chosenAddresses.map((address) => encodeRecord(type, encodeAddress(address))),
    ...(pointer === undefined ? [] : [encodeRecord(recordTypes.PTR, encodeName(pointer))]),
  ];
  const message = new Uint8Array(head.length + records.reduce((sum, { length }) => sum + length, 0));
  message.set(head);
  setHeader(message, {
    code: answer.code,
    extraFlags: isTruncated ? flag.truncated : 0,
    questions: 1,
    answers: records.length,
  });
  let end = head.length;
  for (const encoded of records) {
    message.set(encoded, end);
    end += encoded.length;
  }
  return message;
}

/**
 * Maps consecutive counter values to positions that are far apart (Fibonacci hashing). Each truncated response
 * therefore contains mostly different addresses than the previous response.
 */
function getScatteredIndex(rotation: number, length: number): number {
  return Math.floor(((Math.imul(rotation, 0x9e3779b1) >>> 0) / 2 ** 32) * length);
}

/** Returns a FORMERR response for a malformed query, or undefined if the message is not a query. */
export function encodeFormatError(message: Uint8Array): Uint8Array | undefined {
  if (!isQuery(message)) return undefined;
  const response = Uint8Array.from(message.subarray(0, headerBytes));
  setHeader(response, { code: "formatError", extraFlags: 0, questions: 0, answers: 0 });
  return response;
}

interface Header {
  readonly code: DnsAnswer["code"];
  readonly extraFlags: number;
  readonly questions: number;
  readonly answers: number;
}

/** Converts a query header into a response header in place. */
function setHeader({ buffer }: Uint8Array, { code, extraFlags, questions, answers }: Header): void {
  const view = new DataView(buffer);
  const responseFlags = flag.response | flag.recursionAvailable | (code === "ok" ? flag.authoritative : 0);
  view.setUint16(2, (view.getUint16(2) & copiedQueryFlagsMask) | responseFlags | extraFlags | responseCodes[code]);
  for (const [index, count] of [questions, answers, 0, 0].entries()) view.setUint16(4 + 2 * index, count);
}

function encodeRecord(type: number, data: ArrayLike<number>): Uint8Array {
  const bytes = new Uint8Array(recordHeaderBytes + data.length);
  const view = new DataView(bytes.buffer);
  view.setUint16(0, 0xc000 | headerBytes);
  view.setUint16(2, type);
  view.setUint16(4, 1); // Class IN.
  view.setUint32(6, ttlSeconds);
  view.setUint16(10, data.length);
  bytes.set(data, recordHeaderBytes);
  return bytes;
}

function encodeName(name: string): readonly number[] {
  const labels = name.split(".").map((label) => [...new TextEncoder().encode(label)].slice(0, 63));
  return [...labels.filter(({ length }) => length > 0).flatMap((label) => [label.length, ...label]), 0];
}
