import type { PeerItem } from "../../model/task/assignment.ts";

/** The minimum MTU of IPv6 paths and common tunnels. Smaller sizes are not probed. */
export const minPathMtu = 1_280;
/**
 * The minimum datagram size that every IPv4 host accepts. If a peer reports a lower MTU, this value is used instead.
 */
const minReportedMtu = 576;
const maxProbePeers = 16;
/**
 * The number of probe bursts that must confirm a new path MTU. Even at 50% packet loss, the chance of a wrong result is
 * only 0.5^16, or 1 in 65,536.
 */
const requiredConfirmations = 16;
const maxEmptyBursts = 4;

/**
 * Returns the cluster-wide MTU, which is the smallest MTU that any node has measured. The MTU must be the same on all
 * nodes, because an interface also drops received packets that exceed its MTU.
 */
export function getClusterMtu(ownMtu: number, peers: readonly Pick<PeerItem, "pathMtu">[]): number {
  let smallestMtu = ownMtu;
  for (const { pathMtu = ownMtu } of peers) {
    if (Number.isInteger(pathMtu)) smallestMtu = Math.min(smallestMtu, Math.max(pathMtu, minReportedMtu));
  }
  return smallestMtu;
}

/**
 * Returns the peers to probe. In a small swarm, each node probes all peers. In a large swarm, each node probes an
 * evenly spaced sample of peers. The sample always starts with the node that has the next higher index, so every node
 * is probed by at least one peer.
 */
export function selectProbePeers<Peer extends Pick<PeerItem, "slice">>(
  ownNodeIndex: number,
  peers: readonly Peer[],
): readonly Peer[] {
  const sortedPeers = peers.toSorted((left, right) => left.slice - right.slice);
  const ring = [
    ...sortedPeers.filter(({ slice }) => slice > ownNodeIndex),
    ...sortedPeers.filter(({ slice }) => slice < ownNodeIndex),
  ];
  const step = Math.ceil(ring.length / maxProbePeers);
  return ring.filter((_, at) => at % step === 0);
}

/**
 * Searches for the largest packet size that reaches a peer, up to the interface MTU. The generator yields bursts. A
 * burst is a list of packet sizes to send in order, and the caller passes back the sizes that the peer acknowledged.
 * Each burst ends with a small packet that should always arrive. If only the small packet is acknowledged, the peer is
 * reachable but the other packets were too large. Returns undefined if the peer does not respond.
 */
export function* searchPathMtu(
  maxMtu: number,
  before = maxMtu,
): Generator<readonly number[], number | undefined, readonly number[]> {
  const expected = Math.min(before, maxMtu);
  let largestAcknowledgedSize = Math.max(
    0,
    ...(yield [...new Set([maxMtu, Math.min(expected + 1, maxMtu), expected])]),
  );
  if (largestAcknowledgedSize === expected) return largestAcknowledgedSize;
  for (let [confirmed, emptyBursts] = [0, 0]; largestAcknowledgedSize < maxMtu && confirmed < requiredConfirmations; ) {
    const acknowledgedSizes = yield listProbeSizes(
      largestAcknowledgedSize === 0 ? Math.min(minPathMtu, maxMtu) : largestAcknowledgedSize,
      maxMtu,
    );
    emptyBursts = acknowledgedSizes.length === 0 ? emptyBursts + 1 : 0;
    if (emptyBursts >= (largestAcknowledgedSize === 0 ? maxEmptyBursts : requiredConfirmations)) return undefined;
    const largestSize = Math.max(0, ...acknowledgedSizes);
    if (largestSize > largestAcknowledgedSize) [largestAcknowledgedSize, confirmed] = [largestSize, 0];
    else if (acknowledgedSizes.includes(largestAcknowledgedSize)) confirmed += 1;
  }
  return largestAcknowledgedSize;
}

function listProbeSizes(size: number, maxMtu: number): readonly number[] {
  return [
    maxMtu,
    ...[4_096, 1_024, 256, 64, 16, 4, 1, 0].map((step) => size + step).filter((candidate) => candidate < maxMtu),
  ];
}
