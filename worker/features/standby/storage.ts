import { statfs } from "node:fs/promises";
import { precondition } from "../../../model/shared/error.ts";
import { getStorageName } from "../../../model/shared/standby-storage.ts";
import { stagingLabel } from "../../../model/volume/move-protocol.ts";
import type { Engine } from "../../engine/engine.ts";
import { listVolumeFiles } from "../../io/volumes/file-list.ts";
import { requireLocalVolume, type VolumeDirectory } from "../../io/volumes/local-directory.ts";

/*
 * Each of a standby's two nodes keeps its files in one volume. The files are then on the same file system as the
 * service's volumes, so they can be cloned and renamed.
 */

export async function createStorage(engine: Engine, id: string): Promise<VolumeDirectory> {
  await engine.createVolume(getStorageName(id), { [stagingLabel]: id });
  return await requireStorage(engine, id);
}

export async function findStorage(engine: Engine, id: string): Promise<VolumeDirectory | undefined> {
  return (await engine.volume(getStorageName(id))) === undefined ? undefined : await requireStorage(engine, id);
}

export async function requireStorage(engine: Engine, id: string): Promise<VolumeDirectory> {
  const { directory, labels, users } = await requireLocalVolume(engine, getStorageName(id));
  if (labels[stagingLabel] !== id || users.length > 0)
    throw precondition(`volume ${getStorageName(id)} was replaced, or is used by a container`);
  return directory;
}

/** The space that must stay free for the node's running tasks. */
const reserve = { factor: 0.1, bytes: 128 * 1024 ** 2 } as const;

/** Throws unless the storage can grow to `totalBytes`, and still leave the reserve free. */
export async function requireSpace(storage: VolumeDirectory, totalBytes: number, signal: AbortSignal): Promise<void> {
  const { bavail, bsize } = await statfs(storage);
  const freeBytes = bavail * bsize;
  const reserveBytes = totalBytes * reserve.factor + reserve.bytes;
  if (totalBytes + reserveBytes <= freeBytes) return;
  const { diskBytes } = await listVolumeFiles(storage, { isLive: false, signal });
  const neededBytes = Math.max(0, totalBytes - diskBytes) + reserveBytes;
  const toMiB = (bytes: number): number => Math.ceil(bytes / 1024 ** 2);
  if (neededBytes > freeBytes)
    throw precondition(
      `not enough disk space: ${toMiB(neededBytes)} MiB are needed, and ${toMiB(freeBytes)} MiB are free`,
    );
}

export function isDiskFullError(error: unknown): boolean {
  return error instanceof Error && /not enough disk space|No space|ENOSPC|quota/.test(error.message);
}
