import { digestJson, digestStrings } from "../../../base/io/digest.ts";
import type { Assignments } from "../../../model/task/assignment.ts";
import { type AssignmentBucket, getSharedBucket, hasDedicatedBucket } from "../../../model/task/assignment-bucket.ts";

/**
 * Returns the shared buckets of these assignments, with their digests. The digests are computed from the items instead
 * of being stored, so that the leader detects an item that disk corruption or an older release has altered.
 */
export function digestSharedBuckets(assignments: Assignments): readonly AssignmentBucket[] {
  const known = digestCache.get(assignments) ?? computeDigests(assignments);
  digestCache.set(assignments, known);
  return known;
}

/**
 * Returns the digests of shared buckets, tasks, secrets and configs. The leader resends anything beyond
 * `inventoryLengthMax`.
 */
export function buildInventory(assignments: Assignments): readonly AssignmentBucket[] {
  const own = [...assignments].filter(([, item]) => hasDedicatedBucket(item));
  const buckets = own.map(([name, item]) => ({ name, digest: digestJson(item) }));
  return [...buckets, ...digestSharedBuckets(assignments)].slice(0, inventoryLengthMax);
}

/** Keeps an inventory below the size limit of a worker's message. */
const inventoryLengthMax = 100_000;

/** Cached, because a search for the leader sends the same digests to several managers. */
const digestCache = new WeakMap<Assignments, readonly AssignmentBucket[]>();

function computeDigests(assignments: Assignments): readonly AssignmentBucket[] {
  const itemsByBucket = new Map<string, string[]>();
  for (const item of assignments.values()) {
    const name = getSharedBucket(item);
    if (name === undefined) continue;
    const bucket = itemsByBucket.get(name) ?? [];
    bucket.push(JSON.stringify(item));
    itemsByBucket.set(name, bucket);
  }
  return [...itemsByBucket].map(([name, items]) => ({ name, digest: digestStrings(items) }));
}
