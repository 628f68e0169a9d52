import { readdir } from "node:fs/promises";
import { omit } from "../../../../base/collections.ts";
import { precondition } from "../../../../base/error.ts";
import { type ExistingVolumes, getKeptVolumeName, movedByLabel } from "../../../../model/volume/move-protocol.ts";
import type { Engine, EngineVolume, VolumeUser } from "../../../engine/engine.ts";
import { isMounted } from "../../../engine/volumes/mount-point.ts";
import { label } from "../../../naming.ts";
import { listVolumeFiles } from "../file-list.ts";
import { type LocalVolume, moveFiles, requireLocalVolume } from "../local-directory.ts";

/* Puts received files into the volume that a task will mount. */

/**
 * Returns the existing volume with this name, or undefined if there is none. Throws unless the volume is empty, is
 * going to be kept, or is an unmodified copy from an earlier move.
 */
export async function requireReplaceable(
  engine: Engine,
  name: string,
  { moveId, replaceable, namesToKeep = [] }: ExistingVolumes & { readonly moveId: string },
  signal: AbortSignal,
): Promise<LocalVolume | undefined> {
  if ((await engine.volume(name)) === undefined) return undefined;
  const volume = await requireLocalVolume(engine, name);
  if (!volume.users.every(isStoppedTask)) throw precondition(`volume ${name} already exists, and a container uses it`);
  await rejectMountPoint(name, volume);
  if ((await readdir(volume.directory)).length === 0) return volume;
  // An interrupted attempt of this move installed the volume. If the move had been committed, it would have a mark.
  const isOwn = volume.labels[movedByLabel] === moveId && volume.users.length === 0;
  if (isOwn && (await engine.volumeStore.find(name))?.mark === undefined) return volume;
  if (namesToKeep.includes(name) && volume.labels[movedByLabel] !== moveId) return volume;
  if (replaceable.includes((await listVolumeFiles(volume.directory, { isLive: true, signal })).fingerprint))
    return volume;
  throw precondition(
    `volume ${name} already exists: if its data is not needed, run "skein volume rm ${name} --node NODE"`,
  );
}

/** A volume is replaced by renaming a directory, which is impossible for a mount point. */
export async function rejectMountPoint(name: string, volume: { readonly directory: string }): Promise<void> {
  if (await isMounted(volume.directory))
    throw precondition(
      `volume ${name} cannot be replaced, because ${volume.directory} is a mount point: unmount that disk and remove the volume, or choose another node`,
    );
}

/** Moves the files of a volume that is about to be replaced to a new volume. Safe to repeat. */
export async function keepFiles(
  engine: Engine,
  name: string,
  { directory, labels }: LocalVolume,
  moveId: string,
): Promise<void> {
  if (labels[movedByLabel] === moveId || (await readdir(directory)).length === 0) return;
  const keptName = getKeptVolumeName(name, moveId);
  await engine.createVolume(keptName, omit(labels, [movedByLabel]));
  await moveFiles(directory, (await requireLocalVolume(engine, keptName)).directory);
}

/** Asks the engine, because an interrupted attempt may have kept some of the data already. */
export async function listKeptVolumes(
  engine: Engine,
  names: readonly string[],
  moveId: string,
): Promise<readonly string[]> {
  const keptNames: string[] = [];
  for (const keptName of names.map((name) => getKeptVolumeName(name, moveId)))
    if ((await engine.volume(keptName)) !== undefined) keptNames.push(keptName);
  return keptNames;
}

export async function removeWithContainers(
  engine: Engine,
  name: string,
  { users, directory }: EngineVolume,
): Promise<void> {
  if (await isMounted(directory)) throw precondition(`failed to remove volume ${name}: ${directory} is a mount point`);
  // These containers will not run again, and were kept only for their logs.
  for (const { id } of users) await engine.remove(id);
  await engine.removeVolume(name);
}

export function isStoppedTask({ state, labels }: VolumeUser): boolean {
  return state !== "running" && label.managed in labels && label.taskId in labels;
}
