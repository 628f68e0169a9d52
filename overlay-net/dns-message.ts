export interface Question {
  /** The name with dots between its labels. A label that itself contains a dot is changed so that it matches no name. */
  readonly name: string;
  /** The number of the record type, as in `recordTypes`. */
  readonly type: number;
  /** The message up to the end of the question, copied unchanged: clients compare it with what they sent. */
  readonly head: Uint8Array;
  /** The largest UDP datagram that the client accepts. */
  readonly datagramMax: number;
}

export const recordTypes = { A: 1, PTR: 12, AAAA: 28, OPT: 41 } as const;
export const headerBytes = 12;
/** Bytes of type and class after a question's name. */
const typeAndClass = 4;
/** Bytes of type, class, TTL and data length after a record's name. */
const recordRest = 10;
/**
 * The longest query that is accepted, because each one is kept until its answer arrives. The longest in use carry a key of some thousand
 * bytes.
 */
const questionBytesMax = 16_384;
const nameBytesMax = 255;
const labelBytesMax = 63;
const dot = 0x2e;
const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });
/**
 * Datagram sizes: every client accepts the least. Nothing above the most is sent, because larger datagrams are fragmented, and a small
 * query must not cause a flood.
 */
const datagramBytes = { least: 512, most: 4_096 } as const;

/**
 * Parses a query; undefined for an answer, a broken message, one with several questions, or a far too long one. Compression pointers, which
 * can form long chains, are not followed: the name of a question has none, and no other name matters here.
 */
export function questionOf(message: Uint8Array): Question | undefined {
  const view = viewOf(message);
  if (!isQuery(message) || message.length > questionBytesMax || view.getUint16(4) !== 1) return undefined;
  const root = endOfLabels(message, headerBytes);
  const end = root + 1;
  if (message[root] !== 0 || end - headerBytes > nameBytesMax || end + typeAndClass > message.length) return undefined;
  return {
    name: nameIn(message.subarray(headerBytes, root)),
    type: view.getUint16(end),
    head: message.subarray(0, end + typeAndClass),
    datagramMax: Math.min(Math.max(datagramBytes.least, payloadMax(message, end + typeAndClass)), datagramBytes.most),
  };
}

/** Whether the message is a query, so that its sender may expect an answer, even if the rest is broken. */
export function isQuery(message: Uint8Array): boolean {
  return message.length >= headerBytes && ((message[2] ?? 0) & 0x80) === 0;
}

/**
 * Whether a message answers that question: it has the same id and repeats the question. Some servers omit the question when they refuse.
 */
export function isAnswerTo({ head }: Pick<Question, "head">, message: Uint8Array): boolean {
  if (message.length < headerBytes || isQuery(message)) return false;
  if (message[0] !== head[0] || message[1] !== head[1]) return false;
  const [view, code] = [viewOf(message), (message[3] ?? 0) & 0x0f];
  if (view.getUint16(4) === 0) return code !== 0 && view.getUint16(6) === 0;
  const nameEnd = head.length - typeAndClass;
  return (
    view.getUint16(4) === 1 &&
    message.length >= head.length &&
    head.subarray(headerBytes).every((byte, index) => {
      const [at, other] = [headerBytes + index, message[headerBytes + index] ?? 0];
      return byte === other || (at < nameEnd && lower(byte) === lower(other));
    })
  );
}

/** The position after the labels that begin at `start`: of the root label, a pointer, or an invalid byte. */
function endOfLabels(message: Uint8Array, start: number): number {
  let at = start;
  for (let length = message[at] ?? 0; length > 0 && length <= labelBytesMax; length = message[at] ?? 0)
    at += length + 1;
  return at;
}

function nameIn(labels: Uint8Array): string {
  // The byte 0xff never occurs in UTF-8, so a name with it matches no name of the cluster.
  const text = Uint8Array.from(labels, (byte) => (byte === dot ? 0xff : byte));
  for (let at = 0; at < labels.length; at += (labels[at] ?? 0) + 1) text[at] = dot;
  return utf8.decode(text.subarray(1));
}

/** The largest datagram that the client announces (EDNS); 0 if it announces none. */
function payloadMax(message: Uint8Array, start: number): number {
  const view = viewOf(message);
  for (let at = start; at < message.length; ) {
    const end = endOfRecord(message, at);
    if (end === undefined) return 0;
    const type = endOfName(message, at);
    if (view.getUint16(type) === recordTypes.OPT) return view.getUint16(type + 2);
    at = end;
  }
  return 0;
}

/** The position after the record that begins at `start`, which may lie outside the message; undefined if the record has no whole head. */
export function endOfRecord(message: Uint8Array, start: number): number | undefined {
  const end = endOfName(message, start) + recordRest;
  return end > message.length ? undefined : end + viewOf(message).getUint16(end - 2);
}

function endOfName(message: Uint8Array, start: number): number {
  const last = endOfLabels(message, start);
  return last + ((message[last] ?? 0) === 0 ? 1 : 2);
}

function lower(byte: number): number {
  return byte >= 0x41 && byte <= 0x5a ? byte + 0x20 : byte;
}

export function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}
