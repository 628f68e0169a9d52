import { readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import { replaceFile } from "../../../base/io/replace-file.ts";
import type { RefreshCount } from "../../../model/volume/refresh-count.ts";

/*
 * The file skein-volume.json is next to a volume's `_data`. It is copied, restored and deleted together with the volume,
 * and is not visible to containers. Calls that write it must not overlap.
 */

interface VolumeIdentityFile {
  readonly id: string;
  readonly lastRefresh?: RefreshCount;
}

const fileName = "skein-volume.json";

/**
 * Returns undefined if the directory does not exist. A volume starts with the ID that earlier versions derive from its
 * directory, so that neither an upgrade, nor a downgrade, nor a snapshot from before the file makes it a new volume.
 */
export async function readIdentity(directory: string): Promise<VolumeIdentityFile | undefined> {
  const stored = await readStoredIdentity(directory);
  const stats = stored === undefined ? await ignoreMissingFile(stat(directory)) : undefined;
  return stored ?? (stats && { id: `${stats.ino}-${stats.birthtimeMs}` });
}

/** Stores the volume's ID unless it is stored already. It is not flushed, because a crash cannot change the directory's ID. */
export async function saveIdentity(directory: string): Promise<void> {
  if ((await readStoredIdentity(directory)) !== undefined) return;
  const identity = await readIdentity(directory);
  if (identity !== undefined) await writeFile(join(directory, fileName), JSON.stringify(identity), { mode: 0o600 });
}

export async function saveRefreshCount(directory: string, lastRefresh: RefreshCount): Promise<void> {
  const identity = await readIdentity(directory);
  await replaceFile(join(directory, fileName), JSON.stringify({ ...identity, lastRefresh }));
}

/** A damaged file counts as missing. An I/O error is thrown, because it must not make the volume look outdated. */
async function readStoredIdentity(directory: string): Promise<VolumeIdentityFile | undefined> {
  const text = await ignoreMissingFile(readFile(join(directory, fileName), "utf8"));
  try {
    const { id, lastRefresh } = JSON.parse(text ?? "") as VolumeIdentityFile; // The fields are checked below.
    const numbers = [lastRefresh?.decidedAt, lastRefresh?.number, lastRefresh?.at];
    const hasCount = lastRefresh !== undefined && numbers.every((number) => Number.isSafeInteger(number));
    return typeof id === "string" ? { id, ...(hasCount && { lastRefresh }) } : undefined;
  } catch {
    return undefined;
  }
}
