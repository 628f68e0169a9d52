import { type AssignmentItem, keyOf } from "./assignment.ts";

/*
 * Assignments that many nodes have in common are grouped into shelves. A worker that returns sends a digest of each of
 * its shelves, and gets only those that differ from the leader's, whoever led before.
 */

/** One group of common assignments. */
export interface Shelf {
  readonly name: string;
  /** The digest of the items as JSON. */
  readonly digest: string;
}

/** The name of the item's shelf; undefined for an item that concerns a single node. */
export function shelfOf(item: AssignmentItem): string | undefined {
  const part = partOf(item);
  // Items are divided by the last character of their key. Ids are random, so one change affects a thirty-sixth of a
  // large group, and a small group has few shelves.
  return part && `${part}/${keyOf(item).at(-1)}`;
}

/** The name under which a worker reports the item when it reconnects; undefined for an item that the leader always sends. */
export function bucketOf(item: AssignmentItem): string | undefined {
  return isOwnBucket(item) ? keyOf(item) : shelfOf(item);
}

/** Tasks, secrets and configs can be large, so each has a digest of its own. */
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
