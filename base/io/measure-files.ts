import { lstat, readdir } from "node:fs/promises";
import { join } from "node:path";
import { ignoreMissingFile } from "./missing-file.ts";

/** Adds up the sizes of the matching files in a directory, without its subdirectories. A missing directory has size 0. */
export async function measureFiles(directory: string, pattern = /^/): Promise<number> {
  let bytes = 0;
  for (const name of (await ignoreMissingFile(readdir(directory))) ?? []) {
    const stats = pattern.test(name) ? await ignoreMissingFile(lstat(join(directory, name))) : undefined;
    if (stats?.isFile() === true) bytes += stats.size;
  }
  return bytes;
}
