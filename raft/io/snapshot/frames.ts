import { DamagedError, DiskError, KeyMissingError } from "../errors.ts";
import { type FileLayer, isNoSpace, readExactly } from "../files.ts";
import type { KeyRing } from "../keys.ts";
import {
  decodeFileHeader,
  type FileContext,
  type FrameReader,
  type FrameResult,
  fileHeaderBytes,
  getFrameBytes,
  peekLength,
} from "../log/frame.ts";

export interface SnapshotStore {
  readonly directory: string;
  readonly files: FileLayer;
  readonly keys: KeyRing;
}

export const snapshotMagic = "RAFTSNP1";
/**
 * The size of every snapshot chunk except the last. Because the size is fixed, a reader can seek directly to any chunk.
 * The size is small enough for one message, and keeps memory usage low on the sender and the receiver.
 */
export const snapshotChunkBytes = 256 * 1024;
const maxFrameBytes = snapshotChunkBytes + 1024 * 1024;

/** An open snapshot file. */
export interface OpenSnapshot {
  readonly path: string;
  readonly files: FileLayer;
  readonly file: number;
  readonly fileContext: FileContext;
}

/** Opens a snapshot and reads its file header. Rejects with DamagedError or KeyMissingError. */
export async function openSnapshotFile(store: SnapshotStore, path: string, flags: "r" | "r+"): Promise<OpenSnapshot> {
  const { files, keys } = store;
  const file = await files.open(path, flags);
  try {
    const header = decodeFileHeader(await read({ files, file, path }, 0, fileHeaderBytes), {
      magic: snapshotMagic,
      keys,
    });
    if (header.kind === "damaged") throw createDamagedError(path, 0, header.reason);
    if (header.kind === "key-missing") {
      throw new KeyMissingError({ file: path, keyName: header.keyName, given: keys.names });
    }
    return { path, files, file, fileContext: header.fileContext };
  } catch (error) {
    await files.close(file);
    throw error;
  }
}

/**
 * Returns a read buffer that can be reused for every frame of an encrypted file. Reuse is safe because decryption
 * copies the payload. Returns undefined for an unencrypted file, because its payloads point into the read buffer.
 */
export function allocateFrameBuffer({ fileContext }: OpenSnapshot): Buffer | undefined {
  return fileContext.key === undefined ? undefined : Buffer.allocUnsafe(getFrameBytes(fileContext, snapshotChunkBytes));
}

/** Reads the frame at offset `at`. Reuses `frameBuffer` if that buffer is large enough. */
export async function readFrame(
  open: OpenSnapshot,
  reader: FrameReader,
  place: { readonly at: number; readonly frameBuffer?: Buffer | undefined },
): Promise<FrameResult> {
  const { at, frameBuffer } = place;
  const head = await read(open, at, 40);
  const length = Math.max(peekLength(head, 0) ?? 0, head.length);
  if (length > maxFrameBytes) return { kind: "bad", reason: "invalid frame length" };
  const into =
    frameBuffer !== undefined && length <= frameBuffer.length
      ? frameBuffer.subarray(0, length)
      : Buffer.allocUnsafe(length);
  return reader.read(await readInto(open, at, into), 0, at);
}

/** Reads `length` bytes, or fewer at the end of the file. */
export function read(open: ReadSource, at: number, length: number): Promise<Buffer> {
  return readInto(open, at, Buffer.allocUnsafe(length));
}

type ReadSource = Pick<OpenSnapshot, "files" | "file" | "path">;

function readInto(open: ReadSource, at: number, into: Buffer): Promise<Buffer> {
  return readExactly(open.files, open.file, into, at).catch((error: unknown) => {
    throw new DiskError(`reading ${open.path}`, error);
  });
}

/** Wraps errors in DiskError, except for disk-full errors, which are recoverable. */
export async function wrapDiskError<Result>(work: Promise<Result>): Promise<Result> {
  try {
    return await work;
  } catch (error) {
    throw isNoSpace(error) ? error : new DiskError("writing a snapshot", error);
  }
}

/** Creates the error for a snapshot that was written completely, but was later corrupted or truncated. */
export function createDamagedError(file: string, offset: number, reason: string): DamagedError {
  return new DamagedError({ file, offset, why: reason });
}
