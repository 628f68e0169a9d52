import type { PeerItem } from "../model/task/assignment.ts";

/** What every path of IPv6 carries, and every usual tunnel. Smaller sizes are not tried. */
export const pathMtuMin = 1_280;
/** What every IPv4 host accepts. No other node's report takes this one below it. */
const reportedMin = 576;
const probedMax = 16;
/** A new result needs this many bursts in which it arrived and nothing larger did. Where half of all answers are lost, one in 65,536 is wrong. */
const confirmations = 16;
const silencesMax = 4;

/**
 * The MTU that all nodes use: the smallest that any has found. It must be the same everywhere, because an interface also drops what it
 * receives beyond its MTU. Undefined while a node of a former version would not follow.
 */
export function sharedMtu(own: number, peers: readonly Pick<PeerItem, "pathMtu">[]): number | undefined {
  let smallest = own;
  for (const { pathMtu } of peers) {
    if (pathMtu === undefined) return undefined;
    if (Number.isInteger(pathMtu)) smallest = Math.min(smallest, Math.max(pathMtu, reportedMin));
  }
  return smallest;
}

/** The peers that a node probes: all of a small swarm, else the next one and others evenly spread, so that every node is probed by some. */
export function probedPeers<Peer extends Pick<PeerItem, "slice">>(
  ownSlice: number,
  peers: readonly Peer[],
): readonly Peer[] {
  const sorted = peers.toSorted((left, right) => left.slice - right.slice);
  const ring = [...sorted.filter(({ slice }) => slice > ownSlice), ...sorted.filter(({ slice }) => slice < ownSlice)];
  const step = Math.ceil(ring.length / probedMax);
  return ring.filter((_, at) => at % step === 0);
}

/**
 * Finds the largest packet that arrives at one peer, up to `most`. Yields bursts of sizes to send in that order, and takes the sizes that
 * were answered. The last of a burst is expected to arrive, which tells a narrow path from a dead one. Returns undefined for a silent peer.
 */
export function* searchMtu(
  most: number,
  before = most,
): Generator<readonly number[], number | undefined, readonly number[]> {
  const expected = Math.min(before, most);
  let best = Math.max(0, ...(yield [...new Set([most, Math.min(expected + 1, most), expected])]));
  if (best === expected) return best;
  for (let [confirmed, silences] = [0, 0]; best < most && confirmed < confirmations; ) {
    const answered = yield burstAbove(best === 0 ? Math.min(pathMtuMin, most) : best, most);
    silences = answered.length === 0 ? silences + 1 : 0;
    if (silences >= (best === 0 ? silencesMax : confirmations)) return undefined;
    const largest = Math.max(0, ...answered);
    if (largest > best) [best, confirmed] = [largest, 0];
    else if (answered.includes(best)) confirmed += 1;
  }
  return best;
}

function burstAbove(size: number, most: number): readonly number[] {
  return [most, ...[4_096, 1_024, 256, 64, 16, 4, 1, 0].map((step) => size + step).filter((one) => one < most)];
}
