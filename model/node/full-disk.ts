import type { Node } from "./node.ts";

/**
 * Returns the node's directories that are on a disk with no free space or inodes. The list is empty on a healthy node.
 */
export function getExhaustedDirectories({ description, fullLogDirectory }: Node): readonly string[] {
  const reportedDirectories = description?.exhaustedDisks ?? noDirectories;
  if (fullLogDirectory === undefined) return reportedDirectories;
  // The Raft log is inside skeind's state directory, so omit the log directory if the state directory is already
  // listed.
  return reportedDirectories.some((directory) => fullLogDirectory.startsWith(`${directory}/`))
    ? reportedDirectories
    : [...reportedDirectories, fullLogDirectory];
}

export function hasNearlyFullDisk(node: Node | undefined): boolean {
  return (node?.description?.fullDisks?.length ?? 0) > 0;
}

const noDirectories: readonly string[] = [];

/** Returns undefined if the node has free space. */
export function describeFullDisk(node: Node): string | undefined {
  const directories = getExhaustedDirectories(node);
  return directories.length === 0 ? undefined : `no space or inodes left in ${directories.join(" and ")}`;
}

/** Docker Engine reports a full disk only in the text of an error. */
export function isDiskFullError(message: string): boolean {
  return /no space left on device|disk quota exceeded/i.test(message);
}
