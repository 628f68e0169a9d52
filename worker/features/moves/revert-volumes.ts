import { readdir } from "node:fs/promises";
import { omit } from "../../../base/collections.ts";
import type { RevertRequest } from "../../../model/parse/volume-revert.ts";
import { movedByLabel } from "../../../model/volume/move-protocol.ts";
import type { Engine } from "../../engine/engine.ts";
import { isMounted } from "../../engine/volumes/mount-point.ts";
import { moveFiles, requireLocalVolume } from "../../io/volumes/local-directory.ts";
import { isStoppedTask, removeWithContainers } from "../../io/volumes/transfer/install.ts";

/** Serves `skein volume revert`. Each step renames a directory onto an empty directory, so a crash loses no files. */
export async function revertVolumes(engine: Engine, { swaps, isDryRun }: RevertRequest): Promise<readonly string[]> {
  for (const { name, from } of swaps)
    for (const each of [name, from]) {
      const { users, directory } = await requireLocalVolume(engine, each);
      // The container is not named, because it may belong to another stack than the caller's.
      if (users.some((user) => user.state === "running" || (each === from && !isStoppedTask(user))))
        return [`a container uses volume ${each}: find it with "skein volume inspect ${each}", and remove it`];
      if (await isMounted(directory))
        return [
          `volume ${each} is on a disk of its own: use "skein volume export", as in "Copy a volume manually" in the volume guide`,
        ];
    }
  if (isDryRun) return [];
  const getDirectory = async (name: string) => (await requireLocalVolume(engine, name)).directory;
  const hasFiles = async (name: string): Promise<boolean> => (await readdir(await getDirectory(name))).length > 0;
  for (const { name, from, to } of swaps) {
    // If `to` exists and `from` is empty, an interrupted request has already swapped this volume.
    if ((await engine.volume(to)) !== undefined && !(await hasFiles(from))) continue;
    await engine.createVolume(to, omit((await requireLocalVolume(engine, name)).labels, [movedByLabel]));
    if (await hasFiles(name)) await moveFiles(await getDirectory(name), await getDirectory(to));
    await moveFiles(await getDirectory(from), await getDirectory(name));
    for (const each of [name, to]) engine.volumeStore.recheck?.(each);
  }
  for (const { from } of swaps) await removeWithContainers(engine, from, await requireLocalVolume(engine, from));
  return [];
}
