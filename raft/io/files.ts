import { close, fdatasync, fstat, fsync, ftruncate, mkdir, open, read, readdir, rename, unlink, write } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

/** The file system operations used by the log and snapshots. File descriptors are plain numbers. */
export interface FileLayer {
  open(path: string, flags: "r" | "r+" | "w"): Promise<number>;
  /** Returns the number of bytes read, which is 0 only at the end of the file. */
  read(file: number, into: Uint8Array, position: number): Promise<number>;
  /** Returns the number of bytes written, which may be less than `bytes.length`. */
  write(file: number, bytes: Uint8Array, position: number): Promise<number>;
  size(file: number): Promise<number>;
  truncate(file: number, bytes: number): Promise<void>;
  fdatasync(file: number): Promise<void>;
  fsync(file: number): Promise<void>;
  close(file: number): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  unlink(path: string): Promise<void>;
  /** Lists the file names in a directory. */
  list(directory: string): Promise<readonly string[]>;
  /** Creates a directory and any missing parents. */
  makeDirectory(directory: string): Promise<void>;
  /** Syncs a directory, so that files that were created, renamed or removed in it stay that way after a power loss. */
  syncDirectory(directory: string): Promise<void>;
}

/**
 * These functions use plain file descriptors, because calls through Node's promise-based FileHandle are twice as
 * expensive.
 */
const fileSystemCalls = {
  open: promisify(open),
  read: promisify(read),
  write: promisify(write),
  stat: promisify(fstat),
  fsync: promisify(fsync),
  close: promisify(close),
  mkdir: promisify(mkdir),
} as const;

/** The real file system. Files are created with mode 0600. */
export const realFiles: FileLayer = {
  open: (path, flags) => fileSystemCalls.open(path, flags, 0o600),
  read: async (file, into, position) => (await fileSystemCalls.read(file, into, 0, into.length, position)).bytesRead,
  // Even a write to the page cache blocks on a hung disk. A synchronous write would then stop the whole process.
  write: async (file, bytes, position) =>
    (await fileSystemCalls.write(file, bytes, 0, bytes.length, position)).bytesWritten,
  size: async (file) => (await fileSystemCalls.stat(file)).size,
  truncate: promisify(ftruncate),
  fdatasync: promisify(fdatasync),
  fsync: fileSystemCalls.fsync,
  close: fileSystemCalls.close,
  rename: promisify(rename),
  unlink: promisify(unlink),
  list: promisify(readdir),
  makeDirectory: async (directory) => {
    await fileSystemCalls.mkdir(directory, { recursive: true });
  },
  syncDirectory: async (directory) => {
    const handle = await fileSystemCalls.open(directory, "r");
    try {
      await fileSystemCalls.fsync(handle);
    } finally {
      await fileSystemCalls.close(handle);
    }
  },
};

/** Writes all of `bytes`, retrying after short writes. */
export async function writeAll(files: FileLayer, file: number, bytes: Uint8Array, position: number): Promise<void> {
  for (let done = 0; done < bytes.length; ) {
    const writtenBytes = await files.write(file, done === 0 ? bytes : bytes.subarray(done), position + done);
    if (writtenBytes === 0) throw new Error("write returned 0 bytes without an error");
    done += writtenBytes;
  }
}

/**
 * Reads from the file offset `position` until the buffer `into` is full. Returns the bytes that were read. The result
 * is shorter than the buffer only at the end of the file.
 */
export async function readExactly(files: FileLayer, file: number, into: Buffer, position: number): Promise<Buffer> {
  let done = 0;
  while (done < into.length) {
    const writtenBytes = await files.read(file, into.subarray(done), position + done);
    if (writtenBytes === 0) break;
    done += writtenBytes;
  }
  return into.subarray(0, done);
}

/**
 * Reads a whole file. If the `reuse` buffer is large enough, the data is read into it. Otherwise a new buffer is
 * allocated.
 */
export async function readWhole(files: FileLayer, path: string, reuse: Buffer): Promise<Buffer> {
  const file = await files.open(path, "r");
  try {
    const size = await files.size(file);
    const into = size <= reuse.length ? reuse.subarray(0, size) : Buffer.allocUnsafe(size);
    return await readExactly(files, file, into, 0);
  } finally {
    await files.close(file);
  }
}

/** Removes the temporary files that a crash left behind. */
export async function removeTemporaries(files: FileLayer, directory: string): Promise<void> {
  for (const name of await files.list(directory)) {
    if (name.endsWith(".tmp")) await files.unlink(join(directory, name));
  }
}

/** Returns true if the error means that the disk is full or the quota is exceeded. */
export function isNoSpace(error: unknown): boolean {
  return error instanceof Error && "code" in error && (error.code === "ENOSPC" || error.code === "EDQUOT");
}
