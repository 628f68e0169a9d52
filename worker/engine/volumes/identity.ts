import { randomUUID } from "node:crypto";
import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import { replaceFile } from "../../../base/io/replace-file.ts";
import type { RefreshCount } from "../../../model/volume/refresh-count.ts";
import type { VolumeIds } from "../../../model/volume/volume-ids.ts";

/*
 * The file skein-volume.json is next to a volume's `_data`. It is copied, restored and deleted together with the volume,
 * and is not visible to containers. Calls that write it must not overlap.
 */

interface IdentityFile {
  readonly id: string;
  readonly directoryId?: string;
  readonly lastRefresh?: RefreshCount;
}

type StoredIdentity = VolumeIds & Pick<IdentityFile, "lastRefresh">;

const fileName = "skein-volume.json";

/** Returns undefined if the directory does not exist. A volume without the file has only its alias. */
export async function readIdentity(directory: string): Promise<StoredIdentity | undefined> {
  const stored = await readIdentityFile(directory);
  if (stored === undefined) return await readAlias(directory);
  const { id, ...rest } = stored;
  return { randomId: id, directoryId: id, ...rest };
}

/** Gives the volume a random ID unless it has one. The file is flushed, so a crash cannot undo a reported ID. */
export async function saveIdentity(directory: string): Promise<void> {
  if ((await readIdentityFile(directory)) === undefined)
    await replaceFile(join(directory, fileName), JSON.stringify(await createIdentity(directory)));
}

export async function saveRefreshCount(directory: string, lastRefresh: RefreshCount): Promise<void> {
  const identity = (await readIdentityFile(directory)) ?? (await createIdentity(directory));
  await replaceFile(join(directory, fileName), JSON.stringify({ ...identity, lastRefresh }));
}

async function createIdentity(directory: string): Promise<IdentityFile> {
  return { id: randomUUID(), ...(await readAlias(directory)) };
}

async function readAlias(directory: string): Promise<Pick<VolumeIds, "directoryId"> | undefined> {
  const stats = await ignoreMissingFile(stat(directory));
  return stats && { directoryId: `${stats.ino}-${stats.birthtimeMs}` };
}

/** A damaged file counts as missing. An I/O error is thrown, because it must not make the volume look outdated. */
async function readIdentityFile(directory: string): Promise<IdentityFile | undefined> {
  const text = await ignoreMissingFile(readFile(join(directory, fileName), "utf8"));
  try {
    const { id, directoryId, lastRefresh } = JSON.parse(text ?? "") as IdentityFile; // The fields are checked below.
    const numbers = [lastRefresh?.decidedAt, lastRefresh?.number, lastRefresh?.at];
    const hasCount = lastRefresh !== undefined && numbers.every((number) => Number.isSafeInteger(number));
    const alias = typeof directoryId === "string" && { directoryId };
    return typeof id === "string" ? { id, ...alias, ...(hasCount && { lastRefresh }) } : undefined;
  } catch {
    return undefined;
  }
}
