import { lstat, readdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import { maxNestedDirectories, type VolumeOrigin } from "../../../model/volume/emptied-volumes.ts";
import type { DirectoryTimes } from "../../../model/volume/standby.ts";
import type { Engine } from "../../engine/engine.ts";

export async function readVolumeOrigin(engine: Engine, name: string, directory: string): Promise<VolumeOrigin> {
  const { directoryId } = (await engine.volumeStore.find(name)) ?? {};
  const [top, ...nested] = await readDirectoryTimes(directory);
  const [own, parent] = [await lstat(directory), await lstat(dirname(directory))];
  return {
    ...(directoryId !== undefined && { directoryId }),
    // `_data` itself may have been deleted with the database, but a disk that is mounted there is copied as a whole.
    createdAt: toTime((own.dev === parent.dev ? parent : own).birthtimeMs),
    firstCreatedAt: top?.firstCreatedAt ?? 0,
    lastCreatedAt: top?.lastCreatedAt ?? 0,
    nested,
  };
}

const limits = { depth: 4, visits: 64, subdirectories: 100 } as const;
/** A running application replaces everything in these directories. */
const transientName = /te?mp$|cache$|spool$/i;

/**
 * A database that has initialized itself again has only new directories. Files are often replaced, so they do not count.
 * Returns the volume's top level, and then the directories that may be a database's own, such as `18/docker`.
 */
async function readDirectoryTimes(root: string): Promise<readonly DirectoryTimes[]> {
  const found: DirectoryTimes[] = [];
  const queue = [{ path: "", depth: 0, isOnlyPath: true }];
  for (const { path, depth, isOnlyPath } of queue) {
    const entries = (await ignoreMissingFile(readdir(join(root, path), { withFileTypes: true }))) ?? [];
    const names = entries
      .filter((entry) => entry.isDirectory() && entry.name !== "lost+found")
      .map(({ name }) => name)
      .sort()
      .slice(0, limits.subdirectories);
    // Elsewhere, a single new directory may just be the latest of a series, such as a rotated dump.
    if (depth === 0 || names.length >= (isOnlyPath ? 1 : 2)) found.push(await readCreationTimes(root, path, names));
    if (found.length > maxNestedDirectories) break;
    for (const name of depth < limits.depth ? names : [])
      if (queue.length < limits.visits && !transientName.test(name))
        queue.push({ path: join(path, name), depth: depth + 1, isOnlyPath: isOnlyPath && names.length === 1 });
  }
  return found;
}

async function readCreationTimes(root: string, path: string, names: readonly string[]): Promise<DirectoryTimes> {
  const times: number[] = [];
  for (const name of names) {
    const stats = await ignoreMissingFile(lstat(join(root, path, name)));
    if (stats !== undefined) times.push(toTime(stats.birthtimeMs));
  }
  times.sort((left, right) => left - right);
  return { path, firstCreatedAt: times[0] ?? 0, lastCreatedAt: times.at(-1) ?? 0 };
}

function toTime(ms: number): number {
  return Math.max(0, Math.floor(ms));
}
