import { type CipherGCM, createCipheriv, createDecipheriv, type KeyObject } from "node:crypto";
import { crc32 } from "node:zlib";
import { fileKey, type Key, type KeyRing, keyIdOf, keyName } from "../keys.ts";

/**
 * The type codes of frames, and of the records inside a batch frame. These codes are stored on disk, so never reuse a
 * code.
 */
export const frameKind = {
  entry: 1,
  change: 2,
  hardState: 3,
  snapshotMark: 4,
  snapshotHeader: 5,
  snapshotChunk: 6,
  snapshotEnd: 7,
  cleanStop: 8,
  batch: 9,
} as const;

export interface Frame {
  readonly kind: number;
  readonly index: number;
  readonly term: number;
  /**
   * The offset up to which the file was durable when this frame was written. Invalid data before this offset cannot
   * come from a torn write, so it indicates corruption.
   */
  readonly synced: number;
  readonly payload: Buffer;
  readonly offset: number;
  readonly next: number;
}

export type FrameResult =
  | { readonly kind: "frame"; readonly frame: Frame }
  | { readonly kind: "bad"; readonly reason: string };

export const fileHeaderBytes = 64;
/** The maximum size of a frame's header, authentication tag and padding. */
export const frameOverheadBytes = 40 + 16 + 8;

const headerBytes = 40;
const tagBytes = 16;
const magic = Buffer.from("RFRM");
const encryptedFlag = 1;

/**
 * Parameters shared by all frames of a file. The salt gives each file distinct checksums and a distinct encryption key.
 */
export interface FileContext {
  readonly magic: string;
  readonly salt: Buffer;
  readonly sequence: number;
  /**
   * The final running checksum over all frames of the previous file. It is used to detect a missing or swapped file.
   */
  readonly previousChain: number;
  readonly keyId: Buffer;
  readonly key: KeyObject | undefined;
}

export interface NewFile {
  readonly magic: string;
  readonly sequence: number;
  readonly previousChain: number;
  readonly key: Key;
}

export const saltBytes = 16;

/** The salt must be random and unique to this file. */
export function createFileContext(file: NewFile, salt: Buffer): FileContext {
  return { ...file, salt, keyId: keyIdOf(file.key), key: fileKey(file.key, salt) };
}

export function encodeFileHeader(fileContext: FileContext): Buffer {
  const header = Buffer.alloc(fileHeaderBytes);
  header.write(fileContext.magic, 0, "latin1");
  header.writeUInt32LE(fileContext.sequence, 8);
  header.writeUInt32LE(fileContext.previousChain, 12);
  fileContext.salt.copy(header, 16);
  fileContext.keyId.copy(header, 32);
  header.writeUInt32LE(crc32(header.subarray(0, 60)), 60);
  return header;
}

export type HeaderResult =
  | { readonly kind: "fileContext"; readonly fileContext: FileContext }
  | { readonly kind: "damaged"; readonly reason: string }
  | { readonly kind: "key-missing"; readonly keyName: string };

/** Decodes a file header, or returns the reason why it is invalid. */
export function decodeFileHeader(
  bytes: Buffer,
  expected: { readonly magic: string; readonly keys: KeyRing },
): HeaderResult {
  const createDamagedResult = (reason: string): HeaderResult => ({ kind: "damaged", reason });
  if (bytes.length < fileHeaderBytes) return createDamagedResult("the file is shorter than its header");
  if (bytes.toString("latin1", 0, 8) !== expected.magic)
    return createDamagedResult(`the file does not start with ${expected.magic}`);
  if (bytes.readUInt32LE(60) !== crc32(bytes.subarray(0, 60))) return createDamagedResult("header checksum mismatch");
  const salt = Buffer.from(bytes.subarray(16, 32));
  const keyId = Buffer.from(bytes.subarray(32, 40));
  const found = expected.keys.find(keyId);
  if (found === undefined) return { kind: "key-missing", keyName: keyName(keyId) };
  const fileContext = {
    magic: expected.magic,
    salt,
    sequence: bytes.readUInt32LE(8),
    previousChain: bytes.readUInt32LE(12),
    keyId,
    key: fileKey(found.key, salt),
  };
  return { kind: "fileContext", fileContext };
}

/**
 * A position between two frames. `chain` is the running checksum of all preceding frames, and `count` is their number.
 */
export interface FramePosition {
  readonly chain: number;
  readonly count: number;
}

/** Buffers the frames of one file, so that many records need only one write. */
export class FrameWriter {
  readonly fileContext: FileContext;
  chain: number;
  #count: number;
  /** The cipher for the next frame, if it was created ahead of time. */
  #cipher: CipherGCM | undefined;
  #buffer = Buffer.allocUnsafe(64 * 1024);
  #length = 0;

  constructor(
    fileContext: FileContext,
    place: FramePosition = { chain: getInitialChainChecksum(fileContext), count: 0 },
  ) {
    this.fileContext = fileContext;
    this.chain = place.chain;
    this.#count = place.count;
  }

  get length(): number {
    return this.#length;
  }

  add(frame: Pick<Frame, "kind" | "index" | "term" | "synced">, payload: Uint8Array): void {
    const { key, salt } = this.fileContext;
    const length = payload.byteLength + (key === undefined ? 0 : tagBytes);
    const total = alignTo8(headerBytes + length);
    this.#reserve(total);
    const bytes = this.#buffer.subarray(this.#length, this.#length + total);
    magic.copy(bytes, 0);
    bytes.writeUInt32LE((key === undefined ? 0 : encryptedFlag) | (frame.kind << 8), 4);
    bytes.writeUInt32LE(length, 8);
    bytes.writeUInt32LE(this.chain, 16);
    bytes.writeUIntLE(frame.index, 20, 6);
    bytes.writeUIntLE(frame.term, 26, 6);
    bytes.writeUInt32LE(frame.synced, 32);
    bytes.writeUInt32LE(0, 36);
    if (key === undefined) bytes.set(payload, headerBytes);
    else encryptInto(bytes, payload, this.#takeCipher(key));
    bytes.fill(0, headerBytes + length);
    const checksum = computeFrameChecksum(bytes, length, salt);
    bytes.writeUInt32LE(checksum, 12);
    this.chain = getNextChainChecksum(this.chain, checksum);
    this.#count += 1;
    this.#length += total;
  }

  /**
   * Returns the bytes buffered since the last call. The returned buffer is valid only until the next frame is added.
   */
  take(): Buffer {
    const bytes = this.#buffer.subarray(0, this.#length);
    this.#length = 0;
    return bytes;
  }

  /** Creates the cipher for the next frame ahead of time, because creating a cipher takes longer than using it. */
  prepare(): void {
    const { key } = this.fileContext;
    if (key !== undefined) this.#cipher ??= createCipher({ key, count: this.#count });
  }

  #takeCipher(key: KeyObject): CipherGCM {
    const cipher = this.#cipher ?? createCipher({ key, count: this.#count });
    this.#cipher = undefined;
    return cipher;
  }

  #reserve(bytes: number): void {
    if (this.#length + bytes <= this.#buffer.length) return;
    const largerBuffer = Buffer.allocUnsafe(Math.max(this.#buffer.length * 2, this.#length + bytes));
    this.#buffer.copy(largerBuffer, 0, 0, this.#length);
    this.#buffer = largerBuffer;
  }
}

/** Reads the frames of one file in order, verifying each frame and the checksum chain. */
export class FrameReader {
  readonly fileContext: FileContext;
  chain: number;
  #count: number;

  constructor(
    fileContext: FileContext,
    place: FramePosition = { chain: getInitialChainChecksum(fileContext), count: 0 },
  ) {
    this.fileContext = fileContext;
    this.chain = place.chain;
    this.#count = place.count;
  }

  get place(): FramePosition {
    return { chain: this.chain, count: this.#count };
  }

  /** Reads the frame at `at` in `bytes`; `base` is the offset of `bytes` in the file. */
  read(bytes: Buffer, at: number, base = 0): FrameResult {
    const frameCheck = checkFrame(bytes, at, this.fileContext.salt);
    if (frameCheck.kind === "bad") return frameCheck;
    const { length, checksum } = frameCheck;
    if (peekChain(bytes, at) !== this.chain) return { kind: "bad", reason: "the preceding frame is missing" };
    const flags = bytes.readUInt32LE(at + 4);
    const body = bytes.subarray(at, at + alignTo8(headerBytes + length));
    const { key } = this.fileContext;
    const encrypted = (flags & encryptedFlag) !== 0;
    if (encrypted !== (key !== undefined))
      return { kind: "bad", reason: "the frame's encryption flag does not match the file header" };
    const payload =
      key === undefined
        ? body.subarray(headerBytes, headerBytes + length)
        : decrypt(body, length, { key, count: this.#count });
    if (payload === undefined) return { kind: "bad", reason: "failed to decrypt the frame" };
    this.chain = getNextChainChecksum(this.chain, checksum);
    this.#count += 1;
    const frame: Frame = {
      kind: (flags >> 8) & 0xff,
      index: bytes.readUIntLE(at + 20, 6),
      term: bytes.readUIntLE(at + 26, 6),
      synced: bytes.readUInt32LE(at + 32),
      payload,
      offset: base + at,
      next: base + at + body.length,
    };
    return { kind: "frame", frame };
  }
}

/**
 * Returns true if a later, intact frame proves that the data at offset `at` had been synced to disk. Invalid data at
 * that offset must then be corruption, and cannot be a torn write.
 */
export function hasDurabilityProof(bytes: Buffer, at: number, salt: Buffer): boolean {
  for (let found = bytes.indexOf(magic, at); found >= 0; found = bytes.indexOf(magic, found + 1)) {
    const isProvenDurable = checkFrame(bytes, found, salt).kind === "good" && bytes.readUInt32LE(found + 32) > at;
    if (isProvenDurable) return true;
  }
  return false;
}

/**
 * Returns the length field of the frame header at offset `at`, without verifying it. Returns undefined if there is no
 * header.
 */
export function peekLength(bytes: Buffer, at: number): number | undefined {
  if (at + headerBytes > bytes.length || !bytes.subarray(at, at + 4).equals(magic)) return undefined;
  return alignTo8(headerBytes + bytes.readUInt32LE(at + 8));
}

/** Returns the running checksum from the frame header at offset `at`, without verifying it. */
export function peekChain(bytes: Buffer, at: number): number {
  return bytes.readUInt32LE(at + 16);
}

/** Returns the on-disk size of a frame with a payload of the given size. */
export function getFrameBytes(fileContext: FileContext, payloadBytes: number): number {
  return alignTo8(headerBytes + payloadBytes + (fileContext.key === undefined ? 0 : tagBytes));
}

type FrameCheck =
  | { readonly kind: "good"; readonly length: number; readonly checksum: number }
  | { kind: "bad"; reason: string };

function checkFrame(bytes: Buffer, at: number, salt: Buffer): FrameCheck {
  if (at + headerBytes > bytes.length) return { kind: "bad", reason: "the file ends inside a frame header" };
  if (!bytes.subarray(at, at + 4).equals(magic)) return { kind: "bad", reason: "invalid frame magic number" };
  const length = bytes.readUInt32LE(at + 8);
  const total = alignTo8(headerBytes + length);
  if (at + total > bytes.length) return { kind: "bad", reason: "the file ends inside a frame" };
  const checksum = bytes.readUInt32LE(at + 12);
  const actualChecksum = computeFrameChecksum(bytes.subarray(at, at + total), length, salt);
  if (checksum !== actualChecksum) return { kind: "bad", reason: "checksum mismatch" };
  // The checksum does not cover the padding, so check separately that the padding is all zeros.
  for (let pad = at + headerBytes + length; pad < at + total; pad += 1) {
    if (bytes[pad] !== 0) return { kind: "bad", reason: "non-zero padding after a frame" };
  }
  return { kind: "good", length, checksum };
}

/**
 * Computes a frame's checksum, seeded with the file's salt. The salt prevents false matches: a frame copied from
 * another file fails the check, and so do payload bytes that happen to look like a frame.
 */
function computeFrameChecksum(frame: Buffer, length: number, salt: Buffer): number {
  const head = crc32(frame.subarray(0, 12), crc32(salt));
  return crc32(frame.subarray(16, headerBytes + length), head);
}

function getInitialChainChecksum(fileContext: FileContext): number {
  return crc32(fileContext.salt, fileContext.previousChain);
}

function getNextChainChecksum(chain: number, checksum: number): number {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32LE(checksum);
  return crc32(bytes, chain);
}

function alignTo8(bytes: number): number {
  return Math.ceil(bytes / 8) * 8;
}

interface CipherParams {
  readonly key: KeyObject;
  readonly count: number;
}

function createCipher({ key, count }: CipherParams): CipherGCM {
  return createCipheriv("aes-256-gcm", key, createNonce(count));
}

function encryptInto(frame: Buffer, payload: Uint8Array, cipher: CipherGCM): void {
  cipher.setAAD(getAuthenticatedData(frame));
  cipher.update(payload).copy(frame, headerBytes);
  cipher.final();
  cipher.getAuthTag().copy(frame, headerBytes + payload.byteLength);
}

function decrypt(frame: Buffer, length: number, secret: CipherParams): Buffer | undefined {
  if (length < tagBytes) return undefined;
  const end = headerBytes + length - tagBytes;
  const decipher = createDecipheriv("aes-256-gcm", secret.key, createNonce(secret.count));
  decipher.setAAD(getAuthenticatedData(frame));
  decipher.setAuthTag(frame.subarray(end, end + tagBytes));
  try {
    const payload = decipher.update(frame.subarray(headerBytes, end));
    // Checks the authentication tag. GCM is a stream cipher, so `final` returns no further bytes.
    decipher.final();
    return payload;
  } catch {
    // The authentication tag does not match. The caller reports this as corruption, with the file offset.
    return undefined;
  }
}

/**
 * Returns the additional authenticated data, which is the header without the checksum. The checksum must be left out
 * because it is computed from the ciphertext.
 */
function getAuthenticatedData(frame: Buffer): Buffer {
  return Buffer.concat([frame.subarray(0, 12), frame.subarray(16, headerBytes)]);
}

/**
 * The nonce is the frame's number within its file. A nonce is never reused with the same key for different plaintexts,
 * for three reasons. Every file has its own key. The log starts a new file after a restart. A partial snapshot is
 * resumed only with the same bytes from the same source file.
 */
function createNonce(count: number): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUInt32LE(count, 0);
  return nonce;
}
