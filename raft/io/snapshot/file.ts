import { join } from "node:path";
import type { SnapshotHeader } from "../transport/codec.ts";
import { type SnapshotStore, snapshotChunkBytes, wrapDiskError } from "./frames.ts";
import { SnapshotReader } from "./reader.ts";
import { SnapshotWriter } from "./writer.ts";

/** A complete snapshot that is durably stored in the file at `path`. */
export interface SnapshotFile {
  readonly header: SnapshotHeader;
  readonly path: string;
  /** The name of the key with which the file was written. */
  readonly keyName: string;
  /** The size of the state machine's content. */
  readonly bytes: number;
}

/**
 * Writes and syncs a snapshot under a temporary name. The snapshot is not used until `publishSnapshot` is called. On
 * failure, this function removes the file and rejects. Errors from `chunks` and disk-full errors are rethrown
 * unchanged. Any other disk error is wrapped in a DiskError.
 */
export async function writeSnapshot(
  store: SnapshotStore,
  snapshot: { readonly header: SnapshotHeader; readonly chunks: AsyncIterable<Uint8Array>; readonly name: string },
): Promise<SnapshotFile> {
  const { header } = snapshot;
  const path = join(store.directory, `${snapshot.name}.tmp`);
  const writer = await SnapshotWriter.create(store, { header, path }).catch(async (error: unknown) => {
    await removeFile(store, path);
    throw error;
  });
  try {
    for await (const piece of splitIntoChunks(snapshot.chunks)) await writer.add(piece);
    await writer.finish();
  } catch (error) {
    await writer.close();
    await removeFile(store, path);
    throw error;
  }
  await writer.close();
  return { header, path, keyName: writer.keyName, bytes: writer.bytes };
}

/**
 * Renames a snapshot to its final name, and removes old snapshots. The `keep` parameter is the number of older
 * snapshots to retain. Partially received snapshots are removed too, unless they are newer than this snapshot.
 */
export async function publishSnapshot(store: SnapshotStore, written: SnapshotFile, keep = 0): Promise<SnapshotFile> {
  const { files, directory } = store;
  const name = formatSnapshotName(written.header);
  const path = join(directory, name);
  await wrapDiskError(files.rename(written.path, path));
  await wrapDiskError(files.syncDirectory(directory));
  const olderSnapshotNames = (await wrapDiskError(listSnapshotNames(store))).filter((other) => other < name).reverse();
  for (const [age, other] of olderSnapshotNames.entries()) {
    const otherPath = join(directory, other);
    if (age >= keep || !(await hasCurrentKey(store, otherPath))) await removeFile(store, otherPath);
  }
  for (const partial of await wrapDiskError(listPartialNames(store))) {
    if (Number(partial.slice(8, 24)) <= written.header.index) await removeFile(store, join(directory, partial));
  }
  return { ...written, path };
}

/**
 * Returns true if the snapshot is encrypted with the current key. Returns false if it uses an older key or is
 * unreadable. Snapshots that use an older key must not be kept, because that key may be compromised.
 */
async function hasCurrentKey(store: SnapshotStore, path: string): Promise<boolean> {
  const reader = await SnapshotReader.open(store, path).catch(() => undefined);
  await reader?.close();
  return reader?.keyName === store.keys.currentName;
}

/**
 * Returns the newest snapshot. Only its first and last frames are verified here. The rest is verified when it is read.
 */
export async function findNewestSnapshot(store: SnapshotStore): Promise<SnapshotFile | undefined> {
  const name = (await listSnapshotNames(store)).at(-1);
  if (name === undefined) return undefined;
  const path = join(store.directory, name);
  const reader = await SnapshotReader.open(store, path);
  await reader.close();
  return { header: reader.header, path, keyName: reader.keyName, bytes: reader.totalBytes };
}

/** Streams a snapshot in chunks. Throws if the file is corrupt or the signal aborts. */
export async function* readSnapshot(
  store: SnapshotStore,
  path: string,
  signal?: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const reader = await SnapshotReader.open(store, path);
  try {
    for await (const piece of reader.pieces(0)) {
      signal?.throwIfAborted();
      yield piece;
    }
  } finally {
    await reader.close();
  }
}

/**
 * Returns the path of a partially received snapshot. The name includes the snapshot ID, so that the next transfer of
 * the same snapshot can resume.
 */
export function getPartialSnapshotPath(
  store: SnapshotStore,
  snapshot: { readonly header: SnapshotHeader; readonly id: Uint8Array },
): string {
  return join(
    store.directory,
    `partial-${padNumber(snapshot.header.index)}-${Buffer.from(snapshot.id).toString("hex")}.part`,
  );
}

/** Removes all partially received snapshots, but keeps the file whose path is given in `except`. */
export async function removePartialFiles(store: SnapshotStore, except: string | undefined): Promise<void> {
  for (const name of await listPartialNames(store)) {
    const path = join(store.directory, name);
    if (path !== except) await removeFile(store, path);
  }
}

/**
 * Splits a byte stream into fixed-size chunks, because a state machine may yield anything from ten bytes to ten
 * megabytes at a time. The caller may use a chunk only until it requests the next chunk.
 */
async function* splitIntoChunks(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const piece = Buffer.allocUnsafe(snapshotChunkBytes);
  let filledBytes = 0;
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.byteLength; ) {
      const part = chunk.subarray(at, at + snapshotChunkBytes - filledBytes);
      piece.set(part, filledBytes);
      at += part.byteLength;
      filledBytes += part.byteLength;
      if (filledBytes < snapshotChunkBytes) continue;
      yield piece;
      filledBytes = 0;
    }
  }
  if (filledBytes > 0) yield piece.subarray(0, filledBytes);
}

/** Removes a file if it exists. */
export async function removeFile(store: SnapshotStore, path: string): Promise<void> {
  try {
    await store.files.unlink(path);
  } catch (error) {
    const isMissing = error instanceof Error && "code" in error && error.code === "ENOENT";
    if (!isMissing) await wrapDiskError(Promise.reject(error instanceof Error ? error : new Error(String(error))));
  }
}

async function listSnapshotNames(store: SnapshotStore): Promise<readonly string[]> {
  return (await store.files.list(store.directory)).filter((name) => /^snapshot-\d{16}-\d{16}\.snap$/.test(name)).sort();
}

async function listPartialNames(store: SnapshotStore): Promise<readonly string[]> {
  return (await store.files.list(store.directory)).filter((name) => /^partial-\d{16}-[0-9a-f]{32}\.part$/.test(name));
}

function formatSnapshotName(header: SnapshotHeader): string {
  return `snapshot-${padNumber(header.index)}-${padNumber(header.term)}.snap`;
}

function padNumber(number: number): string {
  return String(number).padStart(16, "0");
}
