import { lstat, rename } from "node:fs/promises";
import { dirname, isAbsolute, join } from "node:path";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";

/** Version 0.4 moved a volume's files away after it had created an empty replacement, and could crash in between. */
export async function finishMovingFiles(directory: string): Promise<void> {
  if (!isAbsolute(directory) || (await lstat(directory).catch(() => undefined)) !== undefined) return;
  await ignoreMissingFile(rename(join(dirname(directory), "skein-empty"), directory));
}
