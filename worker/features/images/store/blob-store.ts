import { createHash, randomUUID } from "node:crypto";
import { type FileHandle, open, readdir, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { getErrorMessage, hasErrorCode } from "../../../../base/error.ts";
import { createDurableDirectory, syncDirectory } from "../../../../base/io/durable-directory.ts";
import { ignoreMissingFile } from "../../../../base/io/missing-file.ts";
import { countStreamedBytes } from "../../../../base/io/streamed-bytes.ts";
import { isDigest } from "../../../../model/image/image.ts";
import { invalid, SkeinError } from "../../../../model/shared/error.ts";
import { getDiskSpace, isExhausted } from "../../../io/host/disk-space.ts";

export interface StoredBlob {
  readonly digest: string;
  readonly size: number;
}

export interface BlobStoreOptions {
  readonly directory: string;
  readonly spaceOf?: typeof getDiskSpace | undefined;
  /** Called just before a newly written blob becomes visible to readers. */
  onWrite(digest: string): void;
  /** Deletes blobs that are no longer needed. Called when the disk is too full for a write. */
  reclaimSpace(): Promise<void>;
  /** Called after a blob has been deleted because its content did not match its digest. */
  onCorrupt(digest: string): void;
}

/** Thrown if the received bytes do not have the expected digest or size. */
export class BlobMismatchError extends SkeinError<"BAD_REQUEST"> {
  constructor(reason: string) {
    super("BAD_REQUEST", { reason });
  }
}

/** Thrown if this node's disk fails. Downloading the blob from another node would not help in that case. */
export class BlobWriteError extends SkeinError<"UNKNOWN"> {
  constructor(reason: string, cause?: unknown) {
    super("UNKNOWN", { reason: `failed to store an image layer: ${reason}` }, cause);
  }
}

const chunkBytes = 256 * 1024;
/**
 * A blob is flushed to disk each time this many bytes have been written. Flushing gigabytes at once would stall the
 * Raft log, which is usually on the same file system.
 */
const flushIntervalBytes = 16 * 1024 * 1024;

/**
 * Stores blobs in files that are named after their SHA-256 digests. A file is renamed to its final name only after its
 * content has been verified and flushed. The directory is created on the first write.
 */
export class BlobStore {
  readonly #options: BlobStoreOptions;
  readonly #blobDirectory: string;
  readonly #temporaryDirectory: string;
  /**
   * The promise of the most recently queued change to the directories. Each change waits for this promise, so that
   * changes run one at a time. The promise never rejects.
   */
  #lastChange: Promise<unknown> = Promise.resolve();

  constructor(options: BlobStoreOptions) {
    this.#options = options;
    this.#blobDirectory = join(options.directory, "blobs", "sha256");
    this.#temporaryDirectory = join(options.directory, "tmp");
  }

  /** Removes the partial files of transfers that were interrupted by a crash. Call this before the first write. */
  removePartialFiles(): Promise<void> {
    return this.#runSerialized(() => rm(this.#temporaryDirectory, { recursive: true, force: true }));
  }

  /** Returns undefined if the blob is not stored. */
  async sizeOf(digest: string): Promise<number | undefined> {
    const found = await ignoreMissingFile(stat(this.#getPath(digest)));
    await this.#lastChange; // Wait for pending changes, because a new file is durable only after its directory has been flushed.
    return found?.size;
  }

  async list(): Promise<readonly StoredBlob[]> {
    const blobs: StoredBlob[] = [];
    for (const name of (await ignoreMissingFile(readdir(this.#blobDirectory))) ?? []) {
      const digest = `sha256:${name}`;
      const size = isDigest(digest) ? await this.sizeOf(digest) : undefined;
      if (size !== undefined) blobs.push({ digest, size });
    }
    return blobs;
  }

  /**
   * Deletes the blob if the condition holds, and returns whether it was deleted. No write can complete between the
   * check and the deletion.
   */
  removeIf(digest: string, condition: () => boolean | Promise<boolean>): Promise<boolean> {
    return this.#runSerialized(async () => {
      if (!(await condition())) return false;
      await rm(this.#getPath(digest), { force: true });
      return true;
    });
  }

  /** Stores the bytes atomically and durably. Throws BlobMismatchError, BlobWriteError or the error from `source`. */
  async write(source: AsyncIterable<Uint8Array>, expected: Partial<StoredBlob>): Promise<StoredBlob> {
    const path = join(this.#temporaryDirectory, randomUUID());
    await wrapDiskError(this.#createDirectories());
    await this.#requireSpace(expected.size ?? 0);
    const file = await wrapDiskError(open(path, "wx", 0o600));
    try {
      const blob = await this.#copy(source, file, expected.size);
      if (blob.digest !== (expected.digest ?? blob.digest))
        throw new BlobMismatchError(
          `blob ${expected.digest} is corrupt: the received bytes have digest ${blob.digest}`,
        );
      await wrapDiskError(file.datasync());
      await wrapDiskError(this.#publish(path, blob.digest));
      return blob;
    } finally {
      await file.close();
      await rm(path, { force: true });
    }
  }

  /**
   * Yields the blob's bytes. If the blob is corrupt, this method deletes it and throws before yielding the last chunk.
   * A reader therefore never receives a complete blob with the wrong content. Throws NOT_FOUND or PRECONDITION.
   *
   * If `isBufferReused` is set, all chunks share one buffer, so each chunk is valid only until the next chunk is
   * requested. Reading a large blob then does not allocate memory for each chunk.
   */
  async *read(digest: string, { isBufferReused = false } = {}): AsyncGenerator<Buffer> {
    const file = await this.#open(digest);
    try {
      const { size, ino } = await file.stat();
      const hash = createHash("sha256");
      let remaining = size;
      let last: Buffer | undefined;
      try {
        for await (const chunk of readChunks(file, 0, size, isBufferReused)) {
          hash.update(chunk);
          remaining -= chunk.length;
          if (remaining > 0) yield chunk;
          else last = chunk;
        }
      } catch (error) {
        if (!hasErrorCode(error, "EIO")) throw error; // Ignore an I/O error here. The digest check below then fails, and the blob is treated as corrupt.
      }
      if (`sha256:${hash.digest("hex")}` !== digest) await this.#discardCorrupt(digest, ino);
      if (last !== undefined) yield last;
    } finally {
      await file.close();
    }
  }

  /** Yields the bytes from `start` to `end` (exclusive) without verifying them. Each chunk overwrites the previous chunk. */
  async *readRange(digest: string, start: number, end: number): AsyncGenerator<Buffer> {
    const file = await this.#open(digest);
    try {
      yield* readChunks(file, start, end, true);
    } finally {
      await file.close();
    }
  }

  /** Reads the whole blob, and returns whether it is intact. A corrupt blob is deleted. */
  async verify(digest: string, signal: AbortSignal): Promise<boolean> {
    try {
      for await (const _ of this.read(digest, { isBufferReused: true })) signal.throwIfAborted();
      return true;
    } catch (error) {
      if (signal.aborted || !isMissingOrCorruptBlobError(error)) throw error;
      return false;
    }
  }

  async #open(digest: string): Promise<FileHandle> {
    const file = await ignoreMissingFile(open(this.#getPath(digest)));
    if (file === undefined) throw new SkeinError("NOT_FOUND", { kind: "blob", name: digest });
    return file;
  }

  async #discardCorrupt(digest: string, inode: number): Promise<never> {
    // Another reader may have found the corruption first, and the file may already have been replaced by a good copy.
    const isSameFile = async (): Promise<boolean> =>
      (await ignoreMissingFile(stat(this.#getPath(digest))))?.ino === inode;
    if (await this.removeIf(digest, isSameFile)) this.#options.onCorrupt(digest);
    throw new SkeinError("PRECONDITION", { reason: `the stored copy of blob ${digest} is corrupt` });
  }

  async #copy(source: AsyncIterable<Uint8Array>, file: FileHandle, expectedSize?: number): Promise<StoredBlob> {
    const hash = createHash("sha256");
    let [size, flushedSize] = [0, 0];
    for await (const chunk of source) {
      size += chunk.length;
      if (size > (expectedSize ?? size)) break;
      hash.update(chunk);
      countStreamedBytes(chunk.length);
      await wrapDiskError(file.writeFile(chunk));
      if (size - flushedSize < flushIntervalBytes) continue;
      flushedSize = size;
      await wrapDiskError(file.datasync());
      // Check the free space again, because the blob's size may be unknown, and other writers use the same disk.
      await this.#requireSpace((expectedSize ?? size) - size);
    }
    if (size !== (expectedSize ?? size)) {
      const received = size > (expectedSize ?? 0) ? "more" : size;
      throw new BlobMismatchError(`the blob should have ${expectedSize} bytes, but ${received} were received`);
    }
    return { digest: `sha256:${hash.digest("hex")}`, size };
  }

  /** Throws if writing this many bytes would use up the disk space that the Raft log and new containers need. */
  async #requireSpace(bytes: number): Promise<void> {
    const { directory, spaceOf = getDiskSpace, reclaimSpace } = this.#options;
    const hasSpace = async (): Promise<boolean> => {
      const space = await wrapDiskError(spaceOf(directory));
      return !isExhausted({ ...space, used: space.used + bytes }, true);
    };
    if (await hasSpace()) return;
    await wrapDiskError(reclaimSpace());
    if (await hasSpace()) return;
    throw new BlobWriteError(
      `no space left on device for ${directory}: free up disk space, or remove images with "skein image rm"`,
    );
  }

  /** Creates the store's directories. This runs before every write, because an administrator may have deleted them. */
  #createDirectories(): Promise<void> {
    return this.#runSerialized(async () => {
      for (const path of [this.#blobDirectory, this.#temporaryDirectory]) await createDurableDirectory(path);
    });
  }

  #publish(temporaryPath: string, digest: string): Promise<void> {
    return this.#runSerialized(async () => {
      this.#options.onWrite(digest);
      await rename(temporaryPath, this.#getPath(digest));
      await syncDirectory(this.#blobDirectory);
    });
  }

  #runSerialized<Result>(work: () => Promise<Result>): Promise<Result> {
    const change = this.#lastChange.then(work);
    this.#lastChange = change.catch(() => undefined);
    return change;
  }

  #getPath(digest: string): string {
    if (!isDigest(digest)) throw invalid("digest must be 'sha256:' followed by 64 hexadecimal digits");
    return join(this.#blobDirectory, digest.slice("sha256:".length));
  }
}

/**
 * Returns true if the error means that a blob is missing or corrupt. The error may come from `BlobStore.read` on this
 * node or on another node.
 */
export function isMissingOrCorruptBlobError(error: unknown): boolean {
  return error instanceof SkeinError && (error.code === "NOT_FOUND" || error.code === "PRECONDITION");
}

async function* readChunks(
  file: FileHandle,
  start: number,
  end: number,
  shouldReuseBuffer: boolean,
): AsyncGenerator<Buffer> {
  let buffer: Buffer | undefined;
  for (let position = start; position < end; ) {
    const length = Math.min(chunkBytes, end - position);
    if (buffer === undefined || !shouldReuseBuffer) buffer = Buffer.allocUnsafe(length);
    const { bytesRead } = await file.read(buffer, 0, length, position);
    if (bytesRead === 0) return;
    position += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}

async function wrapDiskError<Result>(work: Promise<Result>): Promise<Result> {
  try {
    return await work;
  } catch (error) {
    throw new BlobWriteError(getErrorMessage(error), error);
  }
}
