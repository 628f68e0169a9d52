import { glob, rm } from "node:fs/promises";
import { join } from "node:path";

/**
 * If the message reports a damaged snapshot or index file, returns a glob pattern for the file's cached copy. restic 0.14
 * caches a file before it checks the hash, and would keep using that copy even after the target has been repaired.
 */
export function getDamagedCachePattern(text: string): string | undefined {
  const [, kind, id] = /<(snapshot|index)\/([0-9a-f]{8,})>\)?: invalid data returned/.exec(text) ?? [];
  return id && `*/${kind === "index" ? kind : "snapshots"}/${id.slice(0, 2)}/${id}*`;
}

export async function removeCachedFiles(cacheDirectory: string, patterns: readonly string[]): Promise<void> {
  for await (const path of glob(patterns, { cwd: cacheDirectory }))
    await rm(join(cacheDirectory, path), { force: true });
}
