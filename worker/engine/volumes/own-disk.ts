import { readFile, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { replaceFile } from "../../../base/io/replace-file.ts";
import { precondition } from "../../../model/shared/error.ts";
import { getDataDirectory, inspectContent, type VolumeLocation } from "./directory.ts";
import { findMountPoint, findUnmountedParent } from "./mount-point.ts";

/*
 * If a volume's own disk is not mounted, the directory below the mount looks like an empty or outdated volume. The disk
 * is recorded next to `_data`, so that the engine deletes the record together with the volume.
 */

interface DiskState {
  /** `replaced`: another disk is mounted in place of the recorded disk, and has no files. */
  readonly kind: "mounted" | "unmounted" | "replaced";
  readonly mountPoint: string;
}

/** Returns undefined unless the volume is known to have its own disk. */
export async function inspectDisk(volume: VolumeLocation, fstab?: string): Promise<DiskState | undefined> {
  const directory = getDataDirectory(volume);
  if (directory === undefined) return undefined;
  const [mountPoint, identity] = (await readRecord(volume))?.split("\n") ?? [];
  const content = await inspectContent(volume);
  if (mountPoint !== undefined) {
    if (!isWithin(await findMountPoint(directory), mountPoint)) return { kind: "unmounted", mountPoint };
    const isReplaced = content !== "data" && identity !== (await readIdentity(directory));
    return { kind: isReplaced ? "replaced" : "mounted", mountPoint };
  }
  // fstab covers a disk that was never recorded. An unused entry must not stop a volume that has files.
  const listed = content === "empty" ? await findUnmountedParent(directory, fstab) : undefined;
  if (listed === undefined || isWithin(dirname(volume.directory), listed)) return undefined;
  return { kind: "unmounted", mountPoint: listed };
}

/** Throws PRECONDITION if the volume's disk is not mounted, or if the caller needs the data of a replaced disk. */
export async function requireDisk(name: string, volume: VolumeLocation, { needsData = false } = {}): Promise<void> {
  const { kind, mountPoint } = (await inspectDisk(volume)) ?? {};
  const fix = 'mount it, or see "Volumes on their own disk" in the volume reference';
  if (kind === "unmounted") throw precondition(`the disk of volume ${name} is not mounted at ${mountPoint}: ${fix}`);
  if (kind === "replaced" && needsData)
    throw precondition(`the disk of volume ${name} was replaced by an empty disk at ${mountPoint}: ${fix}`);
}

/** Accepts the disk that is mounted now as the volume's disk. Returns false if the volume has no disk of its own. */
export async function recordDisk(volume: VolumeLocation, mountPoints?: readonly string[]): Promise<boolean> {
  const directory = getDataDirectory(volume);
  if (directory === undefined || basename(volume.directory) !== "_data") return false;
  const current = await findMountPoint(directory, mountPoints);
  if (current === "/" || current === (await findMountPoint(dirname(volume.directory), mountPoints))) return false;
  const record = `${current}\n${await readIdentity(directory)}`;
  // A full disk must not prevent the task from starting. The next check writes the record again.
  if (record !== (await readRecord(volume))) await replaceFile(getRecordPath(volume), record).catch(() => undefined);
  return true;
}

/** Device numbers can change at a reboot, so a directory is identified by its inode and creation time. */
async function readIdentity(directory: string): Promise<string> {
  const stats = await stat(directory).catch(() => undefined);
  return stats === undefined ? "missing" : `${stats.ino} ${stats.birthtimeMs}`;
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
