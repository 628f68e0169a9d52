import { readFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { precondition } from "../../../base/error.ts";
import { replaceFile } from "../../../base/io/replace-file.ts";
import { getDataDirectory, inspectContent, type VolumeLocation } from "./directory.ts";
import { findMountPoint, findUnmountedParent } from "./mount-point.ts";

/*
 * If a volume's own disk is not mounted, the directory below the mount looks like an empty or outdated volume. The mount
 * point is recorded next to `_data`, so that the engine deletes the record together with the volume.
 */

/** Returns the mount point at which the volume's disk is missing. */
export async function findUnmountedDisk(volume: VolumeLocation, fstab?: string): Promise<string | undefined> {
  const directory = getDataDirectory(volume);
  if (directory === undefined) return undefined;
  const recorded = await readRecord(volume);
  if (recorded !== undefined) return isWithin(await findMountPoint(directory), recorded) ? undefined : recorded;
  // fstab covers a disk that was never recorded. An unused entry must not stop a volume that has files.
  if ((await inspectContent(volume)) !== "empty") return undefined;
  const listed = await findUnmountedParent(directory, fstab);
  return listed === undefined || isWithin(dirname(volume.directory), listed) ? undefined : listed;
}

/** Throws PRECONDITION if the volume's disk is not mounted. Otherwise records its mount point. */
export async function requireMountedDisk(name: string, volume: VolumeLocation): Promise<void> {
  const directory = getDataDirectory(volume);
  if (directory === undefined || basename(volume.directory) !== "_data") return;
  const missing = await findUnmountedDisk(volume);
  if (missing !== undefined)
    throw precondition(
      `the disk of volume ${name} is not mounted at ${missing}: mount it, or see "Volumes on their own disk" in the volume guide`,
    );
  const current = await findMountPoint(directory);
  if (current === "/" || current === (await findMountPoint(dirname(volume.directory)))) return;
  // A full disk must not prevent the task from starting. The next check writes the record again.
  if (current !== (await readRecord(volume))) await replaceFile(getRecordPath(volume), current).catch(() => undefined);
}

function getRecordPath({ directory }: VolumeLocation): string {
  return join(dirname(directory), "skein-disk");
}

function readRecord(volume: VolumeLocation): Promise<string | undefined> {
  return readFile(getRecordPath(volume), "utf8").catch(() => undefined); // Most volumes have no record.
}

function isWithin(path: string, directory: string): boolean {
  return `${path}/`.startsWith(`${directory}/`);
}
