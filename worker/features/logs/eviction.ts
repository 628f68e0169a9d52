import { logArchiveLimits } from "../../../model/logs/archive.ts";
import type { ArchiveHeader } from "./archive-file.ts";

export interface StoredArchive extends ArchiveHeader {
  readonly bytes: number;
}

interface EvictionLimits {
  readonly budget: number;
  readonly now: number;
  readonly previewIds?: readonly string[] | undefined;
}

/**
 * Selects the archives to delete: expired archives, archives of removed previews, and further archives until the rest
 * fits the size limit. The stack that uses the most space loses the oldest archive of its largest service, so a crash
 * loop cannot displace other logs.
 */
export function selectEvictions(
  archives: readonly StoredArchive[],
  { budget, now, previewIds = [] }: EvictionLimits,
): readonly StoredArchive[] {
  const isExpired = ({ archivedAt, previewId }: StoredArchive): boolean =>
    budget === 0 ||
    now - archivedAt > logArchiveLimits.retentionMs ||
    (previewId !== undefined && !previewIds.includes(previewId));
  // The minimum size also limits the number of files.
  const getSize = ({ bytes }: StoredArchive): number => Math.max(bytes, Math.ceil(budget / logArchiveLimits.filesMax));
  const getTotal = (group: readonly StoredArchive[]): number => group.reduce((sum, each) => sum + getSize(each), 0);
  const findLargest = (all: Iterable<StoredArchive>, getKey: (archive: StoredArchive) => string) =>
    [...Map.groupBy(all, getKey).values()]
      .map((group) => ({ group, size: getTotal(group) }))
      .reduce((largest, next) => (next.size > largest.size ? next : largest)).group;
  const evicted = archives.filter(isExpired);
  const kept = new Set(archives.filter((archive) => !isExpired(archive)));
  let excess = getTotal([...kept]) - budget;
  while (excess > 0) {
    const stack = findLargest(kept, (archive) => archive.stack || `/${archive.serviceName}`);
    const service = findLargest(stack, ({ serviceName }) => serviceName).toSorted(
      (a, b) => a.archivedAt - b.archivedAt,
    );
    // Delete in batches if the budget has been reduced a lot, because grouping takes time.
    const batchSize = Math.ceil((service.length * excess) / (excess + budget) / 8);
    for (const archive of service.slice(0, batchSize)) {
      if (excess <= 0) break;
      evicted.push(archive);
      kept.delete(archive);
      excess -= getSize(archive);
    }
  }
  return evicted;
}
