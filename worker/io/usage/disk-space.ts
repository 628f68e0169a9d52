import { statfs } from "node:fs/promises";

export interface DiskSpace {
  /** In bytes, as `df` counts: space that is reserved for root is neither used nor part of the size. */
  readonly used: number;
  readonly size: number;
  /** The share of the inodes that is in use. */
  readonly inodes: number;
}

/** Of the disk that has this folder. */
export async function diskSpaceOf(folder: string): Promise<DiskSpace> {
  const { bsize, blocks, bfree, bavail, files, ffree } = await statfs(folder);
  const used = (blocks - bfree) * bsize;
  return { used, size: used + bavail * bsize, inodes: files > 0 ? 1 - ffree / files : 0 };
}

/** A full disk stays so until it is clearly emptier, because each change is written to Raft and may send an alert. */
export function isFull({ used, size, inodes }: DiskSpace, wasFull: boolean): boolean {
  return Math.max(used / size, inodes) >= (wasFull ? 0.88 : 0.9);
}
