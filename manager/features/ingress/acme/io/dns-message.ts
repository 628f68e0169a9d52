import { createHmac, timingSafeEqual } from "node:crypto";
import { formatIpv6Groups, parseIpv6Groups } from "../../../../../base/ip/address.ts";
import type { TsigAlgorithm } from "../../../../../model/http/ingress.ts";
import { recordTtlSeconds } from "../../../../../model/http/public-dns.ts";
import type { NameRecords } from "../../public-dns/plan-records.ts";
import type { DnsRecord } from "./dns-provider.ts";

/* The DNS messages of dynamic updates (RFC 2136), and their TSIG signatures (RFC 8945). */

export interface TsigKey {
  readonly name: string;
  readonly algorithm: TsigAlgorithm;
  readonly secret: Buffer;
}

export interface DnsResponse extends Pick<NameRecords, "records" | "hasCname"> {
  /** The TSIG error if there is one, and otherwise the RCODE. */
  readonly code: number;
  readonly hasSoaAnswer: boolean;
  readonly isAuthoritative: boolean;
  readonly isAuthentic: boolean;
}

const types = { A: 1, CNAME: 5, SOA: 6, TXT: 16, AAAA: 28, TSIG: 250, ANY: 255 } as const;
const classes = { internet: 1, none: 254, any: 255 } as const;
const updateFlags = 5 << 11;
const headerBytes = 12;
const additionalCountOffset = 10;
const fudgeSeconds = 300;

export function encodeQuery(id: number, name: string, type: "SOA" | "A" | "AAAA"): Buffer {
  return Buffer.concat([uint16(id, 0, 1, 0, 0, 0), encodeName(name), uint16(types[type], classes.internet)]);
}

export function encodeUpdate(id: number, zone: string, action: "add" | "remove", record: DnsRecord): Buffer {
  const encodeChange = (recordClass: number, ttl: number): Buffer =>
    Buffer.concat([
      encodeName(record.name),
      uint16(types[record.type], recordClass, 0, ttl),
      withLengthPrefix(encodeData(record)),
    ]);
  const changes = [
    // Knot ignores the TTL of a record that already exists, so an address is replaced. An update is atomic.
    ...(action === "remove" || record.type !== "TXT" ? [encodeChange(classes.none, 0)] : []),
    ...(action === "add" ? [encodeChange(classes.internet, recordTtlSeconds)] : []),
  ];
  return Buffer.concat([
    uint16(id, updateFlags, 1, 0, changes.length, 0),
    encodeName(zone),
    uint16(types.SOA, classes.internet),
    ...changes,
  ]);
}

/** Encodes an update that changes nothing. Its only prerequisite fails with NXDOMAIN unless the name has records. */
export function encodeNameCheck(id: number, zone: string, name: string): Buffer {
  return Buffer.concat([
    uint16(id, updateFlags, 1, 1, 0, 0),
    encodeName(zone),
    uint16(types.SOA, classes.internet),
    encodeName(name),
    uint16(types.ANY, classes.any, 0, 0, 0),
  ]);
}

function encodeData({ type, value }: DnsRecord): Buffer {
  if (type === "TXT") return encodeString(value);
  return type === "A" ? Buffer.from(value.split(".").map(Number)) : uint16(...parseIpv6Groups(value));
}

function decodeAddress(data: Buffer): string {
  if (data.length === 4) return data.join(".");
  return formatIpv6Groups(Array.from({ length: 8 }, (_, index) => data.readUInt16BE(2 * index)));
}

/** Appends a TSIG record to a message that has no additional records. */
export function signMessage(
  message: Buffer,
  key: TsigKey,
  now: number,
): { readonly signed: Buffer; readonly mac: Buffer } {
  const timers = Buffer.concat([Buffer.alloc(6), uint16(fudgeSeconds)]);
  timers.writeUIntBE(Math.floor(now / 1000), 0, 6);
  const noError = uint16(0, 0);
  const mac = computeMac(key, [message], timers, noError);
  const data = Buffer.concat([
    encodeName(key.algorithm),
    timers,
    withLengthPrefix(mac),
    message.subarray(0, 2),
    noError,
  ]);
  const signed = Buffer.concat([
    message,
    encodeName(key.name),
    uint16(types.TSIG, classes.any, 0, 0),
    withLengthPrefix(data),
  ]);
  signed.writeUInt16BE(1, additionalCountOffset);
  return { signed, mac };
}

/** Throws a RangeError if the message is truncated. */
export function decodeResponse(message: Buffer, key: TsigKey, requestMac: Buffer): DnsResponse {
  const [questions = 0, answers = 0, authorities = 0, additionals = 0] = [4, 6, 8, 10].map((at) =>
    message.readUInt16BE(at),
  );
  let offset = headerBytes;
  for (let index = 0; index < questions; index += 1) offset = skipName(message, offset) + 4;
  const records = Array.from({ length: answers + authorities + additionals }, () => {
    const [start, fields] = [offset, skipName(message, offset)];
    offset = fields + 10 + message.readUInt16BE(fields + 8);
    return {
      start,
      type: message.readUInt16BE(fields),
      ttl: message.readUInt32BE(fields + 4),
      data: message.subarray(fields + 10, offset),
    };
  });
  const answerRecords = records.slice(0, answers);
  const response = {
    code: message.readUInt8(3) & 0x0f,
    isAuthoritative: (message.readUInt8(2) & 0x04) !== 0,
    hasSoaAnswer: answerRecords[0]?.type === types.SOA,
    hasCname: answerRecords.some(({ type }) => type === types.CNAME),
    records: answerRecords
      .filter(({ type }) => type === types.A || type === types.AAAA)
      .map(({ data, ttl }) => ({ address: decodeAddress(data), ttl })),
  };
  const tsig = records.at(-1);
  if (additionals === 0 || tsig?.type !== types.TSIG) return { ...response, isAuthentic: false };
  const timersOffset = skipName(tsig.data, 0);
  const macEnd = timersOffset + 10 + tsig.data.readUInt16BE(timersOffset + 8);
  const mac = tsig.data.subarray(timersOffset + 10, macEnd);
  const unsignedMessage = Buffer.from(message.subarray(0, tsig.start));
  unsignedMessage.writeUInt16BE(additionals - 1, additionalCountOffset);
  const [timers, errorFields] = [tsig.data.subarray(timersOffset, timersOffset + 8), tsig.data.subarray(macEnd + 2)];
  const expectedMac = computeMac(key, [withLengthPrefix(requestMac), unsignedMessage], timers, errorFields);
  const isAuthentic = mac.length === expectedMac.length && timingSafeEqual(mac, expectedMac);
  return { ...response, code: errorFields.readUInt16BE(0) || response.code, isAuthentic };
}

export function withLengthPrefix(data: Buffer): Buffer {
  return Buffer.concat([uint16(data.length), data]);
}

function computeMac(key: TsigKey, signedParts: readonly Buffer[], timers: Buffer, errorFields: Buffer): Buffer {
  const variables = [encodeName(key.name), uint16(classes.any, 0, 0), encodeName(key.algorithm), timers, errorFields];
  return createHmac(key.algorithm.replace("hmac-", ""), key.secret)
    .update(Buffer.concat([...signedParts, ...variables]))
    .digest();
}

function encodeName(name: string): Buffer {
  return Buffer.concat([...name.toLowerCase().replace(/\.$/, "").split("."), ""].map(encodeString));
}

function encodeString(text: string): Buffer {
  return Buffer.concat([Buffer.of(text.length), Buffer.from(text, "latin1")]);
}

/** Returns the offset after a name, which ends with an empty label or a compression pointer. */
function skipName(message: Buffer, start: number): number {
  for (let offset = start; ; ) {
    const length = message.readUInt8(offset);
    if (length === 0) return offset + 1;
    if (length >= 0xc0) return offset + 2;
    offset += length + 1;
  }
}

function uint16(...values: readonly number[]): Buffer {
  return Buffer.from(values.flatMap((value) => [value >> 8, value & 0xff]));
}
