import { readdir } from "node:fs/promises";
import { omit } from "../../../../base/collections.ts";
import { precondition } from "../../../../model/shared/error.ts";
import { isHostPath } from "../../../../model/volume/data-mount.ts";
import {
  type ExistingVolumes,
  getKeptVolumeName,
  movedByLabel,
  stagingLabel,
} from "../../../../model/volume/move-protocol.ts";
import type { Engine, EngineVolume, VolumeUser } from "../../../engine/engine.ts";
import { isMounted } from "../../../engine/volumes/mount-point.ts";
import { label } from "../../../naming.ts";
import { listVolumeFiles } from "../file-list.ts";
import { createExistingPathError, requireReplaceablePath } from "../host-path.ts";
import { hasFiles } from "../installer/files.ts";
import { type Replacement, requireNoNestedMounts } from "../installer/plan.ts";
import { hasOwnDisk, readProvenance } from "../installer/provenance.ts";
import { type LocalVolume, requireLocalVolume } from "../local-directory.ts";

/* Decides what happens to the volumes that a move or a failover replaces. */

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
  await requireReplaceablePath(engine, name);
  if ((await engine.volume(name)) === undefined || (isHostPath(name) && !(await hasFiles(name)))) return undefined;
  const volume = await requireLocalVolume(engine, name);
  if (!volume.users.every(isStoppedTask)) throw precondition(`volume ${name} already exists, and a container uses it`);
  await requireNoNestedMounts(name, volume.directory);
  if ((await readdir(volume.directory)).every((entry) => entry === "lost+found")) return volume;
  // An interrupted attempt of this move installed the volume. If the move had been committed, it would have a mark.
  const isOwn = (await readProvenance(volume)) === moveId;
  if (isOwn && volume.users.length === 0 && (await engine.volumeStore.find(name))?.mark === undefined) return volume;
  if (namesToKeep.includes(name) && !isOwn) return volume;
  if (replaceable.includes((await listVolumeFiles(volume.directory, { isLive: true, signal })).fingerprint))
    return volume;
  if (isHostPath(name)) throw createExistingPathError(name);
  throw precondition(
    `volume ${name} already exists: if its data is not needed, run "skein volume rm ${name} --node NODE"`,
  );
}

/** Describes how received files replace the volume. The old files of a host path are always kept. */
export async function planReplacement(
  engine: Engine,
  { name, from, labels }: Pick<Replacement, "name" | "from" | "labels">,
  operation: ExistingVolumes & { readonly moveId: string; readonly keepsOldCopies?: boolean },
  signal: AbortSignal,
): Promise<Replacement> {
  const { moveId, namesToKeep = [], keepsOldCopies = false } = operation;
  const existing = await requireReplaceable(engine, name, operation, signal);
  const isKept =
    existing !== undefined &&
    (keepsOldCopies || namesToKeep.includes(name) || isHostPath(name)) &&
    (await readProvenance(existing)) !== moveId;
  return {
    name,
    from,
    keepIn: isKept ? { volume: getKeptVolumeName(name, moveId) } : undefined,
    labels: { ...omit(labels, [stagingLabel]), [movedByLabel]: moveId },
    isNewCopy: true,
  };
}

/** Removes a volume whose files the installer has taken out. A volume on its own disk stays, and so does a host path. */
export async function removeEmptiedVolume(engine: Engine, name: string): Promise<void> {
  const volume = await engine.volume(name);
  if (volume !== undefined && !(await hasOwnDisk(volume.directory))) await engine.removeVolume(name);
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
