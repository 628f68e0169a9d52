import { type AssignmentItem, keyOf } from "./assignment.ts";

/*
 * Shared assignments are grouped into buckets. A reconnecting worker sends a digest of each bucket, and receives only
 * the buckets that differ from the leader's, even after a leader change.
 */

/** A group of shared assignments. */
export interface Shelf {
  readonly name: string;
  /** The digest of the items as JSON. */
  readonly digest: string;
}

/** Returns the name of the item's shared bucket, or undefined if the item is specific to one node. */
export function shelfOf(item: AssignmentItem): string | undefined {
  const part = partOf(item);
  // Items are sharded by the last character of their key. Ids are random, so one change affects 1/36 of a large group,
  // and a small group has few buckets.
  return part && `${part}/${keyOf(item).at(-1)}`;
}

/** The name under which a worker reports the item when it reconnects; undefined for an item that the leader always sends. */
export function bucketOf(item: AssignmentItem): string | undefined {
  return isOwnBucket(item) ? keyOf(item) : shelfOf(item);
}

/** Tasks, secrets and configs can be large, so each item gets a separate bucket. */
export function isOwnBucket({ kind }: AssignmentItem): boolean {
  return kind === "task" || kind === "secret" || kind === "config";
}

function partOf(item: AssignmentItem): string | undefined {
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
    case "self":
    case "task":
    case "secret":
    case "config":
      return undefined;
  }
}
