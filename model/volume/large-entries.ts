/*
 * A database that initializes itself again keeps its volume's ID and counters. It shows only in the file list: the paths
 * that held the data exist again, but as new directories, or as new and much smaller files.
 */

/** A file or a directory. The volume itself has the empty path. */
export interface LargeEntry {
  readonly path: string;
  /** For a directory, this includes everything below it. */
  readonly bytes: number;
  /** On the node's clock. 0 if the file system does not store it. */
  readonly createdAt: number;
  readonly isFile?: boolean;
}

/** The number of entries that a standby's row keeps for each volume. */
export const maxLargeEntries = 24;
export const maxEntryPathLength = 1_024;

/** A running application replaces these entries, and a write-ahead log can be larger than its database. */
const transientPath = /(^|[/._-])(te?mp|cache|spool|logs?)(\/|$)|-(wal|journal)$/i;

/** Returns the entries with which a later list is compared. The volume itself is the largest entry. */
export function selectLargeEntries(entries: readonly LargeEntry[] = []): readonly LargeEntry[] {
  return entries.toSorted((left, right) => right.bytes - left.bytes).slice(0, maxLargeEntries);
}

/**
 * Returns the share of the volume's earlier bytes that were in entries that have been created again. A file counts only
 * if its new size is less than `maxSizeRatio` of its earlier size.
 */
export function getRecreatedShare(
  before: readonly LargeEntry[],
  after: readonly LargeEntry[],
  maxSizeRatio: number,
): number {
  const current = new Map(after.map((entry) => [entry.path, entry]));
  const isRenamedTo = ({ path, createdAt }: LargeEntry, to: string): boolean =>
    current.get(to)?.createdAt === createdAt && current.get(path)?.createdAt !== createdAt;
  const volume = before.find(({ path }) => path === "");
  // A copy to another disk makes every entry new, including the volume itself.
  if (volume === undefined || volume.createdAt !== current.get("")?.createdAt) return 0;
  // A renamed directory keeps its creation time. An empty directory that takes the place of a database must still count.
  const renamed = before.filter(({ path, bytes }) =>
    before.some(
      (other) => other.path !== path && other.isFile !== true && other.bytes >= bytes / 2 && isRenamedTo(other, path),
    ),
  );
  const recreated = before.filter(({ path, bytes, createdAt, isFile }) => {
    const entry = current.get(path);
    if (entry === undefined || entry.createdAt === createdAt || transientPath.test(path)) return false;
    if (renamed.some((other) => `${path}/`.startsWith(`${other.path}/`))) return false;
    // Many applications save a file by replacing it.
    return isFile !== true || entry.bytes < bytes * maxSizeRatio;
  });
  const outermost = recreated.filter(({ path }) => !recreated.some((other) => path.startsWith(`${other.path}/`)));
  return outermost.reduce((sum, { bytes }) => sum + bytes, 0) / volume.bytes;
}

/** Returns the volume's size as a share of its earlier size, or 1 if either size is unknown. */
export function getRemainingShare(before: readonly LargeEntry[], after: readonly LargeEntry[]): number {
  const [earlier, current] = [before, after].map((entries) => entries.find(({ path }) => path === ""));
  return earlier === undefined || current === undefined ? 1 : current.bytes / earlier.bytes;
}
