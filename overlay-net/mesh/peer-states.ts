import type { PrimaryReport } from "./peer-message.ts";

/** The state of the other nodes, by node index. */
export interface PeerStates {
  /** See `LivenessTracker.silent`. */
  readonly silent: ReadonlyMap<number, number>;
  /** The tags of the tasks that each node has announced as down. */
  readonly announcements: ReadonlyMap<number, { readonly downTasks: readonly string[] }>;
  readonly reports?: ReadonlyMap<number, PrimaryReport>;
}

/** Returns undefined if the node is silent, because its last report may be outdated. */
export function getCurrentReport({ silent, reports }: PeerStates, nodeIndex: number): PrimaryReport | undefined {
  return silent.has(nodeIndex) ? undefined : reports?.get(nodeIndex);
}

/** Returns the nodes that this node can reach, and that can reach the given node, in ascending order. */
export function listIntermediaries(peers: PeerStates, nodeIndex: number): readonly number[] {
  return [...(peers.reports?.keys() ?? [])]
    .filter((other) => other !== nodeIndex && getCurrentReport(peers, other)?.silentNodes.includes(nodeIndex) === false)
    .sort((left, right) => left - right);
}
