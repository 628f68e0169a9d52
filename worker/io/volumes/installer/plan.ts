import { mkdir, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { omit } from "../../../../base/collections.ts";
import type { Labels } from "../../../../model/cluster/meta.ts";
import { precondition } from "../../../../model/shared/error.ts";
import { isHostPath, isWithin } from "../../../../model/volume/data-mount.ts";
import { movedByLabel } from "../../../../model/volume/move-protocol.ts";
import type { Engine } from "../../../engine/engine.ts";
import { inspectContent } from "../../../engine/volumes/directory.ts";
import { findMountPoint, isMounted, listMountPoints } from "../../../engine/volumes/mount-point.ts";
import { DiskBudget, formatMiB, readFreeSpace } from "../disk-budget.ts";
import { listVolumeFiles } from "../file-list.ts";
import { requireReplaceablePath, requireUnusedPath } from "../host-path.ts";
import { type LocalVolume, requireLocalVolume, type VolumeDirectory } from "../local-directory.ts";
import { hasFiles, readInode } from "./files.ts";
import type { Installation, Swap } from "./journal.ts";
import { readProvenance } from "./provenance.ts";

/** A volume, or a directory that no container can mount. */
type Place = { readonly volume: string } | { readonly directory: VolumeDirectory };

export interface Replacement {
  readonly name: string;
  /**
   * The complete, flushed files to install. Afterwards, their directory is gone, and so is their volume unless `isKept`
   * is set. If absent, the volume is emptied.
   */
  readonly from?: (Place & { readonly isKept?: boolean }) | undefined;
  /** Where to keep the volume's files, if it has any. If absent, they are deleted. */
  readonly keepIn?: Place | undefined;
  /** The labels of the volume, if it is created. */
  readonly labels: Labels;
  /** Set if the files come from another node. The volume then loses its labels, its mark and its stopped containers. */
  readonly isNewCopy?: boolean;
}

/** Checks the replacements, and creates the missing volumes. Changes no files. */
export async function planInstallation(engine: Engine, replacements: readonly Replacement[]): Promise<Installation> {
  const createdVolumes: string[] = [];
  const open = async (name: string, labels?: Labels): Promise<LocalVolume> => {
    if (labels !== undefined && (await engine.volume(name)) === undefined) {
      await engine.createVolume(name, labels);
      createdVolumes.push(name);
    }
    const volume = await requireLocalVolume(engine, name);
    const user = volume.users.find(({ state }) => state === "running");
    if (user !== undefined)
      throw precondition(`volume ${name} is in use by container ${user.name}: stop that container`);
    return volume;
  };
  const locate = async (place: Place, labels?: Labels): Promise<VolumeDirectory> =>
    "volume" in place ? (await open(place.volume, labels)).directory : place.directory;
  const planSwap = async ({ name, from, keepIn, labels, isNewCopy }: Replacement): Promise<Swap> => {
    const staged = from && (await locate(from));
    const volume = await open(name, omit(labels, [movedByLabel]));
    const current = volume.directory;
    await requireNoNestedMounts(name, current);
    const isNested =
      isHostPath(name) && replacements.some((other) => other.name !== name && isWithin(name, other.name));
    const hasOldFiles = await hasFiles(current);
    // A standby copy needs its directory back even if the volume is empty.
    const isKept =
      keepIn !== undefined &&
      ("volume" in keepIn
        ? hasOldFiles && !isNested
        : hasOldFiles || (await readInode(keepIn.directory)) === undefined);
    const previous = isKept ? await locate(keepIn, omit(volume.labels, [movedByLabel])) : undefined;
    if (previous !== undefined && (await hasFiles(previous)))
      throw precondition(`the files of volume ${name} cannot be kept, because ${previous} is not empty`);
    const before = { ...volume.labels, [movedByLabel]: (await readProvenance(volume)) ?? "" };
    return {
      name,
      method: isNested
        ? "nested"
        : (await canRename(current, dirname(staged ?? previous ?? current)))
          ? "rename"
          : "copy",
      current,
      mountPoint: await findMountPoint(current),
      ...(staged && { staged: { directory: staged, inode: (await readInode(staged)) ?? "" } }),
      ...(previous && { previous }),
      ...(hasOldFiles && keepIn === undefined && { discardsFiles: true }),
      ...(isNewCopy && { labels: { before: before[movedByLabel] ? before : volume.labels, after: labels } }),
    };
  };
  const listVolumes = (place: Place | undefined) => (place !== undefined && "volume" in place ? [place.volume] : []);
  for (const { name } of replacements) {
    await requireReplaceablePath(engine, name);
    await requireUnusedPath(engine, name);
  }
  // Creating a nested path later would change the path above it after that path has been planned.
  for (const { name } of replacements) if (isHostPath(name)) await mkdir(name, { recursive: true });
  const swaps: Swap[] = [];
  try {
    for (const replacement of replacements) swaps.push(await planSwap(replacement));
  } catch (error) {
    await removeUnusedVolumes(engine, createdVolumes);
    throw error;
  }
  const spentVolumes = replacements.flatMap(({ from }) => (from?.isKept ? [] : listVolumes(from)));
  const lockedVolumes = replacements.flatMap(({ name, from, keepIn }) => [
    name,
    ...[from, keepIn].flatMap(listVolumes),
  ]);
  return { step: "save", swaps, lockedVolumes, createdVolumes, spentVolumes };
}

/** Ignores errors, because these volumes are empty, and the error that has caused their removal is more important. */
export async function removeUnusedVolumes(engine: Engine, names: readonly string[]): Promise<void> {
  for (const name of names) await engine.removeVolume(name).catch(() => undefined);
}

/** A btrfs subvolume has its own device number, and a bind mount has its own mount point. */
async function canRename(current: string, other: string): Promise<boolean> {
  const hasSameDevice = (await stat(current)).dev === (await stat(other)).dev;
  return (
    hasSameDevice && !(await isMounted(current)) && (await findMountPoint(current)) === (await findMountPoint(other))
  );
}

/** Throws if a file system is mounted below the directory. Replacing the directory would detach that data. */
export async function requireNoNestedMounts(name: string, directory: string): Promise<void> {
  const path = (await listMountPoints()).find((candidate) => candidate.startsWith(`${directory}/`));
  if (path === undefined) return;
  throw precondition(
    `a file system is mounted inside volume ${name}, at ${path}: stop the service, unmount that file system, retry, mount the file system again, and start the service`,
  );
}

/**
 * Throws unless each volume on another disk can hold its new files, and Docker's disk can hold the old files of all.
 * Call this before the task is stopped. `staging` is any directory on Docker's disk.
 */
export async function requireSpaceForCopies(
  engine: Engine,
  staging: VolumeDirectory,
  volumes: readonly { readonly name: string; readonly measure: () => Promise<number> }[],
  signal: AbortSignal,
): Promise<void> {
  let oldBytes = 0;
  for (const { name, measure } of volumes) {
    const volume = await engine.volume(name);
    const hasData = volume !== undefined && (await inspectContent(volume)) === "data";
    const existing = hasData || (volume && !isHostPath(name)) ? await requireLocalVolume(engine, name) : undefined;
    const disk = existing?.directory ?? (isHostPath(name) ? await findExistingParent(name) : undefined);
    if (disk === undefined || (await canRename(disk, staging))) continue;
    const currentBytes = existing ? (await listVolumeFiles(existing.directory, { isLive: true, signal })).diskBytes : 0;
    const [bytes, capacity] = [await measure(), currentBytes + (await readFreeSpace(disk)).bytes];
    if (bytes > capacity)
      throw precondition(
        `not enough space on the disk of volume ${name}: ${formatMiB(bytes)} are needed, and it can hold ${formatMiB(capacity)}; enlarge that disk, and retry`,
      );
    if (!hasData) continue;
    oldBytes += currentBytes;
    const shortage = (await DiskBudget.open(dirname(dirname(staging)))).findShortage({ bytes: oldBytes, files: 0 });
    if (shortage !== undefined) throw precondition(`failed to keep the previous data of ${name}: ${shortage.message}`);
  }
}

async function findExistingParent(path: string): Promise<string> {
  return (await readInode(path)) === undefined ? await findExistingParent(dirname(path)) : path;
}
