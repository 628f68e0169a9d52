import { getHostname } from "./description.ts";
import type { Node } from "./node.ts";

/*
 * A host that leaves the swarm and joins again gets a new node id. The old node entry remains, with the same hostname,
 * until a user removes it.
 */

/**
 * Returns the node entries that a hostname currently refers to. More than one entry means that the hostname is
 * ambiguous.
 */
export function findNodesByHostname(nodes: Iterable<Node>, hostname: string): readonly Node[] {
  const nodesWithHostname = [...nodes].filter((node) => getHostname(node) === hostname);
  const liveNodes = nodesWithHostname.filter(({ status }) => status.state !== "down");
  const candidates = liveNodes.length > 0 ? liveNodes : nodesWithHostname;
  // The "down" state is not enough to tell a host's old node entry from its new entry. If the host left without
  // notifying a manager, the old entry is not down yet. If the host failed after rejoining, both entries are down.
  return candidates.filter((node) => !candidates.some((other) => isRejoinOf(other, node)));
}

/**
 * Returns the node entries that are outdated because their hostname now refers to a different entry, for example after
 * the host has rejoined under a new node ID.
 */
export function findSupersededNodes(nodes: Iterable<Node>): ReadonlySet<Node> {
  const groups = [...Map.groupBy(nodes, getHostname)].filter(
    ([name, nodesWithHostname]) => name !== "" && nodesWithHostname.length > 1,
  );
  return new Set(
    groups.flatMap(([hostname, nodesWithHostname]) => {
      const current = new Set(findNodesByHostname(nodesWithHostname, hostname));
      return nodesWithHostname.filter((node) => !current.has(node));
    }),
  );
}

/** Returns whether `node` is the same host as `previous`, rejoined under a new node id. */
export function isRejoinOf(node: Node, previous: Node): boolean {
  return (
    node.dataPathAddress !== "" &&
    node.dataPathAddress === previous.dataPathAddress &&
    getHostname(node) === getHostname(previous) &&
    node.meta.createdAt > previous.meta.createdAt
  );
}
