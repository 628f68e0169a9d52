import { type AssignmentItem, getItemKey } from "./assignment.ts";

/*
 * Assignments that several nodes share are grouped into buckets. A reconnecting worker sends a digest of each bucket,
 * and the leader resends only the buckets that differ. This also works after a leader change.
 */

/** A group of shared assignments. */
export interface AssignmentBucket {
  readonly name: string;
  /** The digest of the items as JSON. */
  readonly digest: string;
}

/** Returns the name of the item's shared bucket, or undefined if the item is specific to one node. */
export function getSharedBucket(item: AssignmentItem): string | undefined {
  const group = getBucketGroup(item);
  // Items are sharded into 36 buckets by the last character of their key, which is random. In a large group, a change
  // to one item therefore causes only 1/36 of the items to be resent. A small group uses only a few buckets.
  return group && `${group}/${getItemKey(item).at(-1)}`;
}

/**
 * Returns the name of the item's bucket, which a reconnecting worker reports to the leader. Returns undefined if the
 * leader always resends the item.
 */
export function getBucket(item: AssignmentItem): string | undefined {
  return hasDedicatedBucket(item) ? getItemKey(item) : getSharedBucket(item);
}

/** Tasks, secrets and configs can be large, so each item gets a separate bucket. */
export function hasDedicatedBucket({ kind }: AssignmentItem): boolean {
  return kind === "task" || kind === "secret" || kind === "config";
}

function getBucketGroup(item: AssignmentItem): string | undefined {
  switch (item.kind) {
    case "peer":
      return "peer";
    case "port":
      return item.mode === "ingress" ? "port" : undefined;
    case "network":
      return `network/${item.id}`;
    case "endpoint":
    case "service":
      return `network/${item.networkId}`;
    case "routes":
    case "proxyFile":
    case "proxySettings":
      return item.kind;
    case "image":
    case "blob":
    case "self":
    case "task":
    case "backupJob":
    case "secret":
    case "config":
      return undefined;
  }
}
