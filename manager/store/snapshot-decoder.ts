import type { Change } from "../../model/cluster/view.ts";
import { v1 } from "../../proto/rpc.ts";
import { decodeChange, decodeShared, type SharedTaskFields, type WireChange } from "./codec.ts";

/** The protobuf tags of `Entry.changes` and `Entry.shared`. A snapshot's chunks have no other fields. */
const changeTag = 0x12;
const sharedTag = 0x1a;

/**
 * Decodes a snapshot from a byte stream that may be split at any point.
 *
 * A snapshot is a sequence of `Entry` messages without delimiters. Each message contains its changes, followed by its
 * "shared parts": the specs and labels that its tasks share, numbered separately in each message. A change that follows
 * a shared part therefore starts a new message. The end of a message without shared parts cannot be detected, but that
 * does not affect decoding.
 */
export class SnapshotDecoder {
  readonly #onRow: (change: Change) => void;
  /**
   * The bytes of an incomplete field that have been received so far. The pieces are concatenated only after
   * `#neededBytes` bytes have arrived.
   */
  #bufferedChunks: Uint8Array[] = [];
  #bufferedBytes = 0;
  #neededBytes = 0;
  /**
   * The changes that are waiting for the shared parts of their message. These changes cannot be decoded until those
   * parts have arrived.
   */
  #pendingChanges: WireChange[] = [];
  #parts: SharedTaskFields[] = [];

  constructor(onRow: (change: Change) => void) {
    this.#onRow = onRow;
  }

  /**
   * Decodes the next bytes of the snapshot. The caller may reuse the `piece` buffer afterwards. Throws if the bytes are
   * not a valid snapshot.
   */
  push(piece: Uint8Array): void {
    this.#bufferedChunks.push(new Uint8Array(piece));
    this.#bufferedBytes += piece.length;
    if (this.#bufferedBytes < this.#neededBytes) return;
    const bytes = concatBytes(this.#bufferedChunks, this.#bufferedBytes);
    let at = 0;
    let field = readFieldHeader(bytes, at);
    for (; field !== undefined && field.end <= bytes.length; field = readFieldHeader(bytes, at)) {
      this.#decodeField(field.tag, bytes.subarray(field.start, field.end));
      at = field.end;
    }
    this.#bufferedChunks = [bytes.subarray(at)];
    this.#bufferedBytes = bytes.length - at;
    this.#neededBytes = field === undefined ? 0 : field.end - at;
  }

  /**
   * Throws if the stream ended in the middle of a field, or if the last rows refer to shared parts that never arrived.
   */
  finish(): void {
    if (this.#bufferedBytes > 0) throw new Error("the snapshot ends in the middle of an object");
    this.#endMessage();
  }

  #decodeField(tag: number, bytes: Uint8Array): void {
    if (tag === sharedTag) {
      this.#parts.push(decodeShared(bytes));
      return;
    }
    if (this.#parts.length > 0) this.#endMessage();
    const wireChange = v1.Change.decode(bytes);
    if (wireChange.shared === 0 && this.#pendingChanges.length === 0) this.#onRow(decodeChange(wireChange, []));
    else this.#pendingChanges.push(wireChange);
  }

  #endMessage(): void {
    for (const wireChange of this.#pendingChanges) this.#onRow(decodeChange(wireChange, this.#parts));
    this.#pendingChanges = [];
    this.#parts = [];
  }
}

interface FieldHeader {
  readonly tag: number;
  readonly start: number;
  /** The offset at which the field ends. It may lie beyond the bytes that have arrived so far. */
  readonly end: number;
}

/** Returns undefined if the field's tag and length are incomplete. */
function readFieldHeader(bytes: Uint8Array, at: number): FieldHeader | undefined {
  const tag = bytes[at];
  if (tag === undefined) return undefined;
  if (tag !== changeTag && tag !== sharedTag) throw new Error(`the snapshot contains the unknown field tag ${tag}`);
  let length = 0;
  for (const [place, byte] of bytes.subarray(at + 1, at + 1 + maxVarintBytes).entries()) {
    length += (byte & 0x7f) * 2 ** (7 * place);
    if (byte < 0x80) return { tag, start: at + 2 + place, end: at + 2 + place + length };
  }
  if (at + maxVarintBytes < bytes.length) throw new Error("the snapshot contains an invalid field length");
  return undefined;
}

/** A protobuf length is a varint of at most 32 bits. */
const maxVarintBytes = 5;

function concatBytes(pieces: readonly Uint8Array[], length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  let at = 0;
  for (const piece of pieces) {
    bytes.set(piece, at);
    at += piece.length;
  }
  return bytes;
}
