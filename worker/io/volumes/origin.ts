import { lstat, readdir } from "node:fs/promises";
import { join } from "node:path";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import type { VolumeOrigin } from "../../../model/volume/emptied-volumes.ts";
import type { Engine } from "../../engine/engine.ts";

export async function readVolumeOrigin(engine: Engine, name: string, directory: string): Promise<VolumeOrigin> {
  const { directoryId } = (await engine.volumeStore.find(name)) ?? {};
  return { ...(directoryId !== undefined && { directoryId }), ...(await readDirectoryTimes(directory)) };
}

/** A database that has initialized itself again has only new directories. Files are often replaced, so they do not count. */
async function readDirectoryTimes(directory: string): Promise<VolumeOrigin> {
  const times: number[] = [];
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    if (!entry.isDirectory() || entry.name === "lost+found") continue;
    const stats = await ignoreMissingFile(lstat(join(directory, entry.name)));
    if (stats !== undefined) times.push(Math.max(0, Math.floor(stats.birthtimeMs)));
  }
  times.sort((left, right) => left - right);
  return { firstCreatedAt: times[0] ?? 0, lastCreatedAt: times.at(-1) ?? 0 };
}
