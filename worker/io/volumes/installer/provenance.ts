import { readFile, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { ignoreMissingFile } from "../../../../base/io/missing-file.ts";
import { replaceFile } from "../../../../base/io/replace-file.ts";
import type { Labels } from "../../../../model/cluster/meta.ts";
import { isHostPath } from "../../../../model/volume/data-mount.ts";
import { movedByLabel } from "../../../../model/volume/move-protocol.ts";
import type { Engine, EngineVolume } from "../../../engine/engine.ts";
import { isMounted } from "../../../engine/volumes/mount-point.ts";
import type { LocalVolume } from "../local-directory.ts";

/*
 * Records which move or failover has installed a volume's files, so that the operation can take them back until it is
 * committed. The record is a file next to `_data`, because a volume on its own disk cannot be created again with new
 * labels. The label covers the time until that file is written.
 */

/** Returns the ID of the move or failover whose files are in the volume. */
export async function readProvenance(volume: EngineVolume | LocalVolume): Promise<string | undefined> {
  const directory = "metadataDirectory" in volume ? volume.metadataDirectory : dirname(volume.directory);
  const id = await ignoreMissingFile(readFile(join(directory, provenanceFile), "utf8"));
  return id ?? volume.labels[movedByLabel];
}

/** Gives an empty volume new labels, and deletes its mark, which describes the previous files. */
export async function resetVolume(engine: Engine, name: string, labels: Labels): Promise<void> {
  const volume = await engine.volume(name);
  if (volume?.users.some(({ state }) => state === "running")) throw new Error(`a container has started to use ${name}`);
  // These containers will not run again, and were kept only for their logs.
  for (const { id } of volume?.users ?? []) await engine.remove(id);
  if (volume === undefined || isHostPath(name) || !(await hasOwnDisk(volume.directory))) {
    await engine.removeVolume(name);
    await engine.createVolume(name, labels);
  } else await rm(join(dirname(volume.directory), "skein-mark.json"), { force: true });
}

/** Call this after the files are complete. The time of the write shows whether a file has changed since. */
export async function writeProvenance(engine: Engine, name: string, labels: Labels): Promise<void> {
  const volume = await engine.volume(name);
  if (volume !== undefined)
    await replaceFile(join(dirname(volume.directory), provenanceFile), labels[movedByLabel] ?? "");
}

export async function hasOwnDisk(directory: string): Promise<boolean> {
  return (await isMounted(directory)) || (await isMounted(dirname(directory)));
}

const provenanceFile = "skein-installed-by";
