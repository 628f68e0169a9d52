import { rename, rm, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { syncDirectory } from "./durable-directory.ts";

/**
 * Replaces a file atomically: after a power loss the file has the old text or the new one, and certainly the new one once this promise has
 * resolved. Only the owner can read the file. Call it once at a time for each path.
 */
export async function replaceFile(path: string, text: string): Promise<void> {
  const temporary = temporaryPathOf(path);
  try {
    await writeFile(temporary, text, { mode: 0o600, flush: true });
    await rename(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true }); // The unfinished file may contain a key, and the disk may be full.
    throw error;
  }
  await syncDirectory(dirname(path));
}

/** The path of the temporary file that the new text is written to. A crash may leave it there until the next replacement. */
export function temporaryPathOf(path: string): string {
  return `${path}.new`;
}
