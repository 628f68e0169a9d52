import { lstat, lutimes, realpath, unlink } from "node:fs/promises";
import { dirname } from "node:path";
import { precondition } from "../../../../model/shared/error.ts";
import { pathEncoding } from "../file-list.ts";
import type { VolumeDirectory } from "../local-directory.ts";

/** A modification time, in seconds, that no real file has. */
const sentinelModificationTime = 1.234_567;

/**
 * Forces the next rsync pass to compare the content of the given files in a staging volume. Only canonical paths of
 * regular files are accepted, because the paths come from another node and the volume may contain symbolic links.
 */
export async function invalidateFiles(directory: VolumeDirectory, paths: AsyncIterable<string>): Promise<void> {
  const root = Buffer.from(directory).toString(pathEncoding);
  const encode = (path: string): Buffer => Buffer.from(path, pathEncoding);
  let parent = { path: "", isCanonical: false };
  for await (const relativePath of paths) {
    if (relativePath.split("/").some((part) => part === "" || part === "." || part === ".."))
      throw precondition("the source sent an invalid path");
    const path = `${root}/${relativePath}`;
    if (dirname(path) !== parent.path) {
      const resolved = await realpath(encode(dirname(path)), pathEncoding).catch(ignoreMissing);
      parent = { path: dirname(path), isCanonical: resolved === dirname(path) };
    }
    const stats = parent.isCanonical ? await lstat(encode(path)).catch(ignoreMissing) : undefined;
    if (stats?.isFile() !== true) continue;
    // If the file has several hard links, delete it instead of changing its modification time. On the source node, only
    // one of the links may have been replaced, but rsync's in-place update would change all of them.
    if (stats.nlink > 1) await unlink(encode(path));
    else await lutimes(encode(path), sentinelModificationTime, sentinelModificationTime);
  }
}

function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code === "ENOENT" || error.code === "ENOTDIR" || error.code === "ELOOP") return undefined;
  throw error;
}
