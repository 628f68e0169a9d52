import { readFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { precondition } from "../../../base/error.ts";
import { replaceFile } from "../../../base/io/replace-file.ts";
import { getVolumeDirectory, isEmpty } from "../../engine/docker/volume-store.ts";
import type { EngineVolume } from "../../engine/engine.ts";
import { findMountPoint, findUnmountedParent } from "./mount-point.ts";

/**
 * Throws PRECONDITION if the volume's files are on a disk of their own that is not mounted. The directory below such a
 * mount looks like an empty or outdated volume. The mount point is recorded next to `_data`, so that the engine deletes
 * the record together with the volume.
 */
export async function requireMountedDisk(name: string, volume: EngineVolume, fstab?: string): Promise<void> {
  const directory = getDataDirectory(volume);
  if (directory === undefined) return;
  const parent = dirname(volume.directory);
  const recordPath = join(parent, "skein-disk");
  const recorded = await readFile(recordPath, "utf8").catch(() => undefined); // Most volumes have no record.
  const current = await findMountPoint(directory);
  const subject = `the disk of volume ${name} is not mounted at`;
  if (recorded !== undefined && !`${current}/`.startsWith(`${recorded}/`))
    throw precondition(
      `${subject} ${recorded}: mount it, or, if the data is no longer on that disk, delete ${recordPath}`,
    );
  if (current !== recorded && current !== "/" && current !== (await findMountPoint(parent)))
    // A full disk must not prevent the task from starting. The next check writes the record again.
    await replaceFile(recordPath, current).catch(() => undefined);
  // fstab covers a disk that was never recorded. An unused entry must not stop a volume that has files.
  const listed = await findUnmountedParent(directory, fstab);
  if (listed !== undefined && !`${parent}/`.startsWith(`${listed}/`) && (await isEmpty(directory)))
    throw precondition(`${subject} ${listed}: mount it, or remove its entry from /etc/fstab`);
}

function getDataDirectory({ driver, options, directory }: EngineVolume): string | undefined {
  if (basename(directory) !== "_data") return undefined;
  return getVolumeDirectory({ Driver: driver, Options: options, Mountpoint: directory });
}
