import { getHostname } from "./description.ts";
import type { Node } from "./node.ts";

/*
 * A host that leaves the swarm and joins again gets a new node id. Its previous entry stays, with the same hostname, until a user removes
 * that entry.
 */

/** The entries that a hostname refers to. More than one entry means that the hostname is ambiguous. */
export function findCurrentEntries(nodes: Iterable<Node>, hostname: string): readonly Node[] {
  const named = [...nodes].filter((node) => getHostname(node) === hostname);
  const live = named.filter(({ status }) => status.state !== "down");
  const candidates = live.length > 0 ? live : named;
  // The previous entry is not down yet if the host left without reaching a manager. Both entries are down if the host has failed since.
  return candidates.filter((node) => !candidates.some((other) => isRejoinOf(other, node)));
}

/** The entries whose hostname now refers to another entry. */
export function findPreviousEntries(nodes: Iterable<Node>): ReadonlySet<Node> {
  const groups = [...Map.groupBy(nodes, getHostname)].filter(([name, named]) => name !== "" && named.length > 1);
  return new Set(
    groups.flatMap(([hostname, named]) => {
      const current = new Set(findCurrentEntries(named, hostname));
      return named.filter((node) => !current.has(node));
    }),
  );
}

/** Whether `node` is the host of `previous` under a newer id. */
export function isRejoinOf(node: Node, previous: Node): boolean {
  return (
    node.dataPathAddress !== "" &&
    node.dataPathAddress === previous.dataPathAddress &&
    getHostname(node) === getHostname(previous) &&
    node.meta.createdAt > previous.meta.createdAt
  );
}
