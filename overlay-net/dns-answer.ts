import { familyOf } from "../base/ip/address.ts";
import { headerBytes, isQuery, type Question, recordTypes } from "./dns-message.ts";
import { addressesOf, pointerOf, type Zone } from "./dns-zone.ts";
import { addressBytes } from "./netlink/address.ts";

/** The answer to a DNS question: records, or a code that says why there are none. */
export interface Answer {
  readonly code: keyof typeof codes;
  readonly addresses?: readonly string[];
  /** The name for a reverse lookup. */
  readonly pointer?: string;
}

/** How the answer is sent. `turn` chooses which of several addresses comes first; each answer takes the next number. */
export interface ResponseOptions {
  readonly protocol: "udp" | "tcp";
  readonly turn: number;
}

const codes = { ok: 0, formatError: 1, serverFailure: 2, unknownName: 3, refused: 5 } as const;
/** Short, so that clients soon stop using a task that is no longer ready. */
const ttlSeconds = 5;
const flag = { response: 0x8000, authoritative: 0x0400, truncated: 0x0200, recursionAvailable: 0x0080 } as const;
/** The header bits that an answer copies from the query: opcode and "recursion desired". */
const repeatedFlags = 0x7900;
const messageBytesMax = 65_535;
/** Bytes of a record before its data: pointer to the question's name, type, class, TTL, data length. */
const recordHeadBytes = 12;

/** The answer from the cluster's own names, as `client` sees them; undefined for a name that the cluster does not know. */
export function answerOf(
  zone: Zone,
  client: string,
  { name, type }: Pick<Question, "name" | "type">,
): Answer | undefined {
  if (type === recordTypes.PTR) {
    const pointer = pointerOf(zone, client, name);
    return pointer === undefined ? undefined : { code: "ok", pointer };
  }
  const addresses = addressesOf(zone, client, name, type === recordTypes.AAAA ? 6 : 4);
  if (addresses === undefined) return undefined;
  // The name exists, but has no record of the requested type (MX, TXT, …): the answer is empty, not "no such name".
  return type === recordTypes.A || (type === recordTypes.AAAA && addresses.length > 0)
    ? { code: "ok", addresses }
    : { code: "ok" };
}

/**
 * The answer for a client whose query must not be forwarded to the host's nameservers; undefined if it may be. `hasWayOut` tells whether a
 * container is also on a network that is not Skein's.
 */
export function refusalOf(zone: Zone, client: string, hasWayOut: (client: string) => boolean): Answer | undefined {
  if (client === zone.self) return undefined;
  const task = zone.tasks.get(client);
  // If the service sets DNS servers, "refused" makes the engine ask those, from within the container.
  if (task === undefined || task.hasNameservers) return { code: "refused" };
  // A DNS query can carry data out of an internal network. The answer is not "refused", because musl (Alpine) ignores that and waits for
  // five seconds.
  return task.confined && !hasWayOut(client) ? { code: "unknownName" } : undefined;
}

/**
 * Encodes the response with as many addresses as fit. An incomplete UDP response has the TC flag, so that clients that can do so repeat the
 * query over TCP.
 */
export function messageOf(
  { head, datagramMax }: Question,
  answer: Answer,
  { protocol, turn }: ResponseOptions,
): Uint8Array {
  const { addresses = [], pointer } = answer;
  const [type, bytes] = familyOf(addresses[0] ?? "") === 4 ? [recordTypes.A, 4] : [recordTypes.AAAA, 16];
  const addressRecordBytes = recordHeadBytes + bytes;
  const fitting = Math.floor(((protocol === "udp" ? datagramMax : messageBytesMax) - head.length) / addressRecordBytes);
  const isCut = protocol === "udp" && addresses.length > fitting;
  const count = Math.min(addresses.length, fitting);
  const first = count < addresses.length ? scatter(turn, addresses.length) : turn;
  const chosen = Array.from({ length: count }, (_, index) => addresses[(first + index) % addresses.length] ?? "");
  const records = [
    ...chosen.map((address) => record(type, addressBytes(address))),
    ...(pointer === undefined ? [] : [record(recordTypes.PTR, labelsOf(pointer))]),
  ];
  const message = new Uint8Array(head.length + records.reduce((sum, { length }) => sum + length, 0));
  message.set(head);
  setHeader(message, { code: answer.code, more: isCut ? flag.truncated : 0, questions: 1, answers: records.length });
  let end = head.length;
  for (const one of records) {
    message.set(one, end);
    end += one.length;
  }
  return message;
}

/** A position below `length`, far from the positions of nearby turns (Fibonacci hashing), so that successive subsets overlap little. */
function scatter(turn: number, length: number): number {
  return Math.floor(((Math.imul(turn, 0x9e3779b1) >>> 0) / 2 ** 32) * length);
}

/** The "format error" for a message that is no valid question; undefined if the sender expects no answer. */
export function formatErrorOf(message: Uint8Array): Uint8Array | undefined {
  if (!isQuery(message)) return undefined;
  const complaint = Uint8Array.from(message.subarray(0, headerBytes));
  setHeader(complaint, { code: "formatError", more: 0, questions: 0, answers: 0 });
  return complaint;
}

interface Header {
  readonly code: Answer["code"];
  readonly more: number;
  readonly questions: number;
  readonly answers: number;
}

/** Turns the header of a question into the header of its answer. */
function setHeader({ buffer }: Uint8Array, { code, more, questions, answers }: Header): void {
  const view = new DataView(buffer);
  const own = flag.response | flag.recursionAvailable | (code === "ok" ? flag.authoritative : 0);
  view.setUint16(2, (view.getUint16(2) & repeatedFlags) | own | more | codes[code]);
  for (const [index, count] of [questions, answers, 0, 0].entries()) view.setUint16(4 + 2 * index, count);
}

function record(type: number, data: ArrayLike<number>): Uint8Array {
  const bytes = new Uint8Array(recordHeadBytes + data.length);
  const view = new DataView(bytes.buffer);
  view.setUint16(0, 0xc000 | headerBytes);
  view.setUint16(2, type);
  view.setUint16(4, 1); // Class IN.
  view.setUint32(6, ttlSeconds);
  view.setUint16(10, data.length);
  bytes.set(data, recordHeadBytes);
  return bytes;
}

function labelsOf(name: string): readonly number[] {
  const labels = name.split(".").map((label) => [...new TextEncoder().encode(label)].slice(0, 63));
  return [...labels.filter(({ length }) => length > 0).flatMap((label) => [label.length, ...label]), 0];
}
