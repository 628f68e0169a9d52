import { readdirSync, unlinkSync } from "node:fs";
import { getCompileCacheDir } from "node:module";

/**
 * Removes the temporary files in the compile cache. Node.js leaves a file behind for each entry that it fails to write,
 * so every command would add files to a full disk. If a concurrent command loses its file, that entry is not cached.
 */
export function cleanCompileCache(): void {
  const directory = getCompileCacheDir();
  if (directory === undefined) return;
  try {
    for (const name of readdirSync(directory)) if (/^[0-9a-f]+\.\w{6}$/.test(name)) unlinkSync(`${directory}/${name}`);
  } catch {
    // A command must work even if its cache is read-only or another command has removed the file.
  }
}
