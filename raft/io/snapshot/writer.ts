import { createHash, type Hash, randomBytes } from "node:crypto";
import { assert } from "../../core/assert.ts";
import { DamagedError, KeyMissingError } from "../errors.ts";
import { writeAll } from "../files.ts";
import { keyName } from "../keys.ts";
import {
  createFileContext,
  encodeFileHeader,
  FrameReader,
  FrameWriter,
  fileHeaderBytes,
  frameKind,
  saltBytes,
} from "../log/frame.ts";
import { encodeHeader, type SnapshotHeader } from "../transport/codec.ts";
import {
  allocateFrameBuffer,
  type OpenSnapshot,
  openSnapshotFile,
  readFrame,
  type SnapshotStore,
  snapshotChunkBytes,
  snapshotMagic,
  wrapDiskError,
} from "./frames.ts";

/**
 * The file is synced every time this many bytes have been written. A single large fsync at the end would stall the
 * log's fdatasync calls.
 */
const syncIntervalBytes = 2 * 1024 * 1024;

interface Target {
  readonly header: SnapshotHeader;
  readonly path: string;
}

interface WriterState {
  readonly header: SnapshotHeader;
  readonly frames: FrameWriter;
  readonly at: number;
  readonly bytes: number;
  readonly hash: Hash;
}

/** Writes a snapshot chunk by chunk. After an error, only `close` may be called. */
export class SnapshotWriter {
  readonly header: SnapshotHeader;
  readonly path: string;
  /** The name of the key with which the file is written. */
  readonly keyName: string;
  readonly #openSnapshot: OpenSnapshot;
  readonly #frames: FrameWriter;
  readonly #hash: Hash;
  #offset: number;
  #bytes: number;
  #syncedOffset: number;

  private constructor(open: OpenSnapshot, start: WriterState) {
    this.header = start.header;
    this.path = open.path;
    this.keyName = keyName(open.fileContext.keyId);
    this.#openSnapshot = open;
    this.#frames = start.frames;
    this.#hash = start.hash;
    this.#offset = start.at;
    this.#bytes = start.bytes;
    this.#syncedOffset = start.at;
  }

  static async create(store: SnapshotStore, { header, path }: Target): Promise<SnapshotWriter> {
    const { files, keys } = store;
    const salt = randomBytes(saltBytes);
    const fileContext = createFileContext(
      { magic: snapshotMagic, sequence: 1, previousChain: 0, key: keys.current },
      salt,
    );
    const file = await wrapDiskError(files.open(path, "w"));
    const start = { header, frames: new FrameWriter(fileContext), at: 0, bytes: 0, hash: createHash("sha256") };
    const writer = new SnapshotWriter({ path, files, file, fileContext }, start);
    try {
      await writer.#write(encodeFileHeader(fileContext));
      await writer.#writeFrame(frameKind.snapshotHeader, encodeHeader(header));
    } catch (error) {
      await writer.close();
      throw error;
    }
    return writer;
  }

  /**
   * Reopens a partially received snapshot, so that writing can continue after its last valid chunk. Returns undefined
   * if the file is unusable.
   */
  static async reopen(store: SnapshotStore, { header, path }: Target): Promise<SnapshotWriter | undefined> {
    const open = await openSnapshotFile(store, path, "r+").catch(ignoreUnusableFile);
    if (open === undefined) return undefined;
    try {
      const start = await readResumeState(open, header);
      if (start !== undefined) {
        await wrapDiskError(open.files.truncate(open.file, start.at));
        return new SnapshotWriter(open, start);
      }
    } catch (error) {
      await open.files.close(open.file);
      throw error;
    }
    await open.files.close(open.file);
    return undefined;
  }

  /** Bytes of the snapshot written so far. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Adds a chunk. Every chunk except the last must be exactly `snapshotChunkBytes` long. */
  async add(chunk: Uint8Array): Promise<void> {
    assert(
      chunk.byteLength <= snapshotChunkBytes && this.#bytes % snapshotChunkBytes === 0,
      "only the last chunk may be smaller than the chunk size",
    );
    this.#hash.update(chunk);
    await this.#writeFrame(frameKind.snapshotChunk, chunk);
    this.#bytes += chunk.byteLength;
    if (this.#offset - this.#syncedOffset < syncIntervalBytes) return;
    await wrapDiskError(this.#openSnapshot.files.fdatasync(this.#openSnapshot.file));
    this.#syncedOffset = this.#offset;
  }

  /** Returns the SHA-256 of all chunks so far. */
  digest(): Buffer {
    return this.#hash.copy().digest();
  }

  /** Writes the end frame and syncs the file. */
  async finish(): Promise<void> {
    const end = Buffer.alloc(8);
    end.writeUIntLE(this.#bytes, 0, 6);
    await this.#writeFrame(frameKind.snapshotEnd, Buffer.concat([end, this.digest()]));
    await wrapDiskError(this.#openSnapshot.files.fsync(this.#openSnapshot.file));
  }

  close(): Promise<void> {
    return wrapDiskError(this.#openSnapshot.files.close(this.#openSnapshot.file));
  }

  async #writeFrame(kind: number, payload: Uint8Array): Promise<void> {
    const { index, term } = this.header;
    this.#frames.add({ kind, index, term, synced: 0 }, payload);
    await this.#write(this.#frames.take());
  }

  async #write(bytes: Uint8Array): Promise<void> {
    await wrapDiskError(writeAll(this.#openSnapshot.files, this.#openSnapshot.file, bytes, this.#offset));
    this.#offset += bytes.length;
  }
}

/** Finds the end of the last valid chunk. Returns undefined if the file does not start with this snapshot's header. */
async function readResumeState(open: OpenSnapshot, header: SnapshotHeader): Promise<WriterState | undefined> {
  const reader = new FrameReader(open.fileContext);
  const hash = createHash("sha256");
  const first = await readFrame(open, reader, { at: fileHeaderBytes });
  if (first.kind === "bad" || !first.frame.payload.equals(encodeHeader(header))) return undefined;
  let at = first.frame.next;
  let place = reader.place;
  let bytes = 0;
  const frameBuffer = allocateFrameBuffer(open);
  // Only the last chunk may be short.
  while (bytes % snapshotChunkBytes === 0) {
    const result = await readFrame(open, reader, { at, frameBuffer });
    if (result.kind === "bad" || result.frame.kind !== frameKind.snapshotChunk) break;
    hash.update(result.frame.payload);
    bytes += result.frame.payload.length;
    at = result.frame.next;
    place = reader.place;
  }
  return { header, frames: new FrameWriter(open.fileContext, place), at, bytes, hash };
}

/**
 * Ignores a partial file that is missing, corrupt or encrypted with an unknown key, because the transfer can start
 * over. Rethrows any other error.
 */
function ignoreUnusableFile(error: unknown): undefined {
  const isMissing = error instanceof Error && "code" in error && error.code === "ENOENT";
  if (!isMissing && !(error instanceof DamagedError) && !(error instanceof KeyMissingError)) throw error;
}
