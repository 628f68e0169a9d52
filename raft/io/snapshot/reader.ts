import { keyName } from "../keys.ts";
import {
  type Frame,
  type FramePosition,
  FrameReader,
  fileHeaderBytes,
  frameKind,
  getFrameBytes,
  peekChain,
} from "../log/frame.ts";
import { decodeHeader, type SnapshotHeader } from "../transport/codec.ts";
import {
  allocateFrameBuffer,
  createDamagedError,
  type OpenSnapshot,
  openSnapshotFile,
  read,
  readFrame,
  type SnapshotStore,
  snapshotChunkBytes,
} from "./frames.ts";

const endPayloadBytes = 8 + 32;

interface SnapshotLayout {
  readonly header: SnapshotHeader;
  readonly piecesAt: number;
  readonly firstPlace: FramePosition;
  readonly totalBytes: number;
  readonly digest: Buffer;
}

/**
 * Reads a complete snapshot, starting at any chunk. An open reader keeps working even if a newer snapshot replaces the
 * file.
 */
export class SnapshotReader {
  readonly path: string;
  /** The unique ID of this file. Two files with the same content have different IDs. */
  readonly id: Buffer;
  readonly keyName: string;
  readonly header: SnapshotHeader;
  readonly totalBytes: number;
  /** SHA-256 of the snapshot's bytes. */
  readonly digest: Buffer;
  readonly #openSnapshot: OpenSnapshot;
  readonly #chunksOffset: number;
  readonly #firstPosition: FramePosition;

  private constructor(open: OpenSnapshot, layout: SnapshotLayout) {
    this.path = open.path;
    this.id = open.fileContext.salt;
    this.keyName = keyName(open.fileContext.keyId);
    this.header = layout.header;
    this.totalBytes = layout.totalBytes;
    this.digest = layout.digest;
    this.#openSnapshot = open;
    this.#chunksOffset = layout.piecesAt;
    this.#firstPosition = layout.firstPlace;
  }

  /** Opens a snapshot. Rejects with DamagedError if its first or last frame is invalid. */
  static async open(store: SnapshotStore, path: string): Promise<SnapshotReader> {
    const open = await openSnapshotFile(store, path, "r");
    try {
      return new SnapshotReader(open, await readLayout(open));
    } catch (error) {
      await open.files.close(open.file);
      throw error;
    }
  }

  /**
   * Streams the bytes starting at the offset `from`, which must be a chunk boundary or the end of the snapshot. Throws
   * if the data is corrupt.
   */
  async *pieces(from: number): AsyncGenerator<Buffer> {
    if (from >= this.totalBytes) return;
    const full = Math.floor(from / snapshotChunkBytes);
    let at = this.#chunksOffset + full * getFrameBytes(this.#openSnapshot.fileContext, snapshotChunkBytes);
    const reader = await this.#createReaderAt(full, at);
    const frameBuffer = allocateFrameBuffer(this.#openSnapshot);
    for (let bytes = full * snapshotChunkBytes; bytes < this.totalBytes; ) {
      const frame = await this.#readFrame(reader, { at, frameBuffer, kind: frameKind.snapshotChunk });
      yield frame.payload;
      bytes += frame.payload.length;
      at = frame.next;
    }
    await this.#readFrame(reader, { at, frameBuffer, kind: frameKind.snapshotEnd });
  }

  close(): Promise<void> {
    return this.#openSnapshot.files.close(this.#openSnapshot.file);
  }

  /**
   * Returns a frame reader that starts at the offset `at`. A reader that starts in the middle of the file cannot
   * compute the running checksum of the earlier frames. It therefore trusts the checksum stored in the frame at `at`,
   * and verifies all later frames against that checksum.
   */
  async #createReaderAt(pieces: number, at: number): Promise<FrameReader> {
    const { fileContext, path } = this.#openSnapshot;
    if (pieces === 0) return new FrameReader(fileContext, this.#firstPosition);
    const head = await read(this.#openSnapshot, at, 40);
    if (head.length < 40) throw createDamagedError(path, at, "the snapshot is truncated");
    return new FrameReader(fileContext, { chain: peekChain(head, 0), count: this.#firstPosition.count + pieces });
  }

  async #readFrame(
    reader: FrameReader,
    expected: { readonly at: number; readonly frameBuffer: Buffer | undefined; readonly kind: number },
  ): Promise<Frame> {
    const { at, kind } = expected;
    const result = await readFrame(this.#openSnapshot, reader, expected);
    if (result.kind === "bad") throw createDamagedError(this.path, at, result.reason);
    if (result.frame.kind !== kind)
      throw createDamagedError(this.path, at, `unexpected frame kind ${result.frame.kind}`);
    return result.frame;
  }
}

async function readLayout(open: OpenSnapshot): Promise<SnapshotLayout> {
  const { fileContext, path } = open;
  const reader = new FrameReader(fileContext);
  const first = await readFrame(open, reader, { at: fileHeaderBytes });
  if (first.kind === "bad") throw createDamagedError(path, fileHeaderBytes, first.reason);
  if (first.frame.kind !== frameKind.snapshotHeader) {
    throw createDamagedError(path, fileHeaderBytes, "the snapshot header is missing");
  }
  const chunksOffset = first.frame.next;
  const size = await open.files.size(open.file);
  const endFrameOffset = size - getFrameBytes(fileContext, endPayloadBytes);
  const pieces = Math.ceil((endFrameOffset - chunksOffset) / getFrameBytes(fileContext, snapshotChunkBytes));
  const head = await read(open, Math.max(endFrameOffset, chunksOffset), 40);
  if (endFrameOffset < chunksOffset || head.length < 40)
    throw createDamagedError(path, size, "the snapshot is truncated");
  const endFrameReader = new FrameReader(fileContext, {
    chain: peekChain(head, 0),
    count: reader.place.count + pieces,
  });
  const end = await readFrame(open, endFrameReader, { at: endFrameOffset });
  if (end.kind === "bad" || end.frame.kind !== frameKind.snapshotEnd) {
    throw createDamagedError(path, endFrameOffset, "the snapshot is truncated");
  }
  const totalBytes = end.frame.payload.readUIntLE(0, 6);
  const lastChunkBytes = totalBytes % snapshotChunkBytes;
  const full = Math.floor(totalBytes / snapshotChunkBytes) * getFrameBytes(fileContext, snapshotChunkBytes);
  const length = full + (lastChunkBytes === 0 ? 0 : getFrameBytes(fileContext, lastChunkBytes));
  if (chunksOffset + length !== endFrameOffset)
    throw createDamagedError(
      path,
      endFrameOffset,
      `the file size does not match the recorded length of ${totalBytes} bytes`,
    );
  const digest = Buffer.from(end.frame.payload.subarray(8));
  return {
    header: decodeHeader(first.frame.payload),
    piecesAt: chunksOffset,
    firstPlace: reader.place,
    totalBytes,
    digest,
  };
}
