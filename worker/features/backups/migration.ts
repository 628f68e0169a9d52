import { readFile } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import { findMountPoint } from "../../engine/volumes/mount-point.ts";
import { moveFiles, readInode, renameDurably, replaceFiles } from "../../io/volumes/installer/files.ts";
import type { Installation, Swap } from "../../io/volumes/installer/journal.ts";
import { hasOwnDisk } from "../../io/volumes/installer/provenance.ts";

/** An interrupted restore, as version 0.4 stored it in `jobs.json`. */
export interface OlderInstall {
  readonly swaps: readonly {
    readonly current: string;
    readonly staged: string;
    readonly stagedInode: string;
    readonly previous?: string;
    /** Set for a volume on its own disk. The old data is complete once `previous` has another inode number. */
    readonly copy?: { readonly emptyPreviousInode?: string };
  }[];
}

/** Version 0.4 swapped one volume after the other. This function brings all volumes to the installer's step `fill`. */
export async function convertOlderInstall(older: OlderInstall, signal: AbortSignal): Promise<Installation> {
  const swaps: Swap[] = [];
  for (const { current, staged, stagedInode, previous, copy } of older.swaps) {
    const name = basename(dirname(current));
    const isCopied = (await ignoreMissingFile(readFile(`${current}.restored-from`, "utf8"))) === staged;
    if (copy !== undefined && !(await hasOwnDisk(current)))
      throw new Error(`the disk of ${name} is not mounted: mount it`);
    if (previous !== undefined && copy === undefined && (await readInode(current)) !== stagedInode)
      await moveFiles(current, previous);
    if (previous !== undefined && (await readInode(previous)) === copy?.emptyPreviousInode) {
      await replaceFiles(`${previous}.partial`, current, signal);
      await renameDurably(`${previous}.partial`, previous);
    }
    // A finished copy must not be repeated, because the task may have written to the volume since.
    const method = copy === undefined ? "rename" : isCopied ? "nested" : "copy";
    const files = {
      current,
      staged: { directory: staged, inode: stagedInode },
      ...(previous && !isCopied && { previous }),
    };
    swaps.push({ name, method, mountPoint: await findMountPoint(current), ...files });
  }
  const lockedVolumes = older.swaps.flatMap(({ current, staged }) =>
    [current, staged].map((path) => basename(dirname(path))),
  );
  return { step: "fill", swaps, lockedVolumes, createdVolumes: [], spentVolumes: [] };
}
