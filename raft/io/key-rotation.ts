import { requireKey } from "./keys.ts";
import type { DiskLog } from "./log/disk-log.ts";
import type { Snapshots } from "./snapshot/storage.ts";

/** The components that write encrypted files. */
export interface EncryptedStorage {
  readonly disk: DiskLog;
  readonly snapshots: Snapshots;
}

/**
 * Rotates the encryption key. Resolves once new log records are written with the new key. The next snapshot replaces
 * the files that use older keys.
 */
export async function rotateKey(
  storage: EncryptedStorage,
  key: Uint8Array,
  signal: AbortSignal | undefined,
): Promise<void> {
  requireKey(key);
  signal?.throwIfAborted();
  storage.snapshots.store.keys.rotate(key);
  const rotation = storage.disk.rotate();
  if (signal === undefined) return rotation;
  const aborted = Promise.withResolvers<never>();
  const abort = (): void => aborted.reject(signal.reason);
  signal.addEventListener("abort", abort, { once: true });
  await Promise.race([rotation, aborted.promise]).finally(() => signal.removeEventListener("abort", abort));
}

/** Returns the names of the keys that are needed to read all files, starting with the current key. */
export function keysInUse({ disk, snapshots }: EncryptedStorage): readonly string[] {
  return [...new Set([snapshots.store.keys.currentName, ...disk.keyNames, ...snapshots.keyNames])];
}

/**
 * Returns the next step for getting rid of files that use older keys. "replace": take a new snapshot. "remove": delete
 * log segments that the snapshot already covers. "none": nothing can be done right now.
 */
export function getRekeyAction(
  { disk, snapshots }: EncryptedStorage,
  appliedIndex: number,
): "replace" | "remove" | "none" {
  const { current, store } = snapshots;
  const lastOldKeyIndex = disk.lastIndexWithOlderKey;
  if (current !== undefined && current.keyName !== store.keys.currentName) {
    return appliedIndex >= (lastOldKeyIndex ?? 0) ? "replace" : "none";
  }
  if (lastOldKeyIndex === undefined) return "none";
  if (lastOldKeyIndex <= (current?.header.index ?? 0)) return "remove";
  return appliedIndex >= lastOldKeyIndex ? "replace" : "none";
}
