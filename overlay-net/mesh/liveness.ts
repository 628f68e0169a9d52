import type { MonotonicTime } from "../../base/clock.ts";
import { formatAddress, parseAddress } from "../../model/shared/ipv4.ts";
import { getNodeGateway } from "../ipam/node-index.ts";

/** The consequences of a node's silence, by the time since its first unanswered probe. */
export const silenceMs = {
  /** New connections avoid the node. It has missed nine probes in a row, which is rare even with 20% packet loss. */
  unresponsive: 2_000,
  /** Connections to the node's removed backends are reset. */
  lost: 6_000,
  /** The node is reported to the leader. */
  unreachable: 10_000,
  /** Connections to the node's other backends are reset too, if their clients can use a backend on another node. */
  abandoned: 20_000,
} as const;

export const probeIntervalMs = 2_000;
/** The interval grows with the cluster size to keep the probe rate low. */
const intervalMsPerNode = 50;
/** A node that may be losing packets is probed more often, to get enough samples. */
const samplingIntervalMs = { suspect: 200, lossy: 500 } as const;
/**
 * Packet loss is measured as the number of gaps between the latest responses. Consecutive lost probes are one gap, so
 * that a short interruption does not count as packet loss.
 */
const loss = { responses: 64, suspectGaps: 2, lossyGaps: 6 } as const;
/** A link that becomes unresponsive twice within this time is flapping, and counts as lossy for as long again. */
const flapMs = 60_000;

interface ProbeState {
  dueAt: MonotonicTime;
  sentAt: MonotonicTime;
  /** The sequence numbers of the last probe and of the last response. */
  sent: number;
  answered: number;
  /** The timeout of the pending probe, or 0. */
  timeoutMs: number;
  /** The sum of the expired timeouts. The clock is not used, because a stall of this process would count as silence. */
  silentMs: number;
  responseCount: number;
  /** The value of `responseCount` at each recent gap. */
  gaps: number[];
  isLossy: boolean;
  /** The last time at which the node became unresponsive. */
  outageAt: MonotonicTime;
  isFlapping: boolean;
}

/** Schedules liveness probes, and tracks the silence and packet loss of each node. Nodes are identified by node index. */
export class LivenessTracker {
  readonly #nodes = new Map<number, ProbeState>();

  /** Sets the nodes to watch. A new node is assumed to be responsive and is probed immediately. */
  watch(nodeIndexes: ReadonlySet<number>, now: MonotonicTime): void {
    for (const nodeIndex of this.#nodes.keys()) if (!nodeIndexes.has(nodeIndex)) this.#nodes.delete(nodeIndex);
    for (const nodeIndex of nodeIndexes) {
      if (this.#nodes.has(nodeIndex)) continue;
      const counters = { sent: 0, answered: 0, timeoutMs: 0, silentMs: 0, responseCount: 0 };
      this.#nodes.set(nodeIndex, {
        dueAt: now,
        sentAt: now,
        ...counters,
        gaps: [],
        isLossy: false,
        outageAt: Number.NEGATIVE_INFINITY,
        isFlapping: false,
      });
    }
  }

  /** Moves the next probe of these nodes forward. */
  probeNow(nodeIndexes: ReadonlySet<number>, now: MonotonicTime): void {
    for (const [nodeIndex, node] of this.#nodes)
      if (nodeIndexes.has(nodeIndex) && node.timeoutMs === 0) node.dueAt = now;
  }

  /** The unresponsive nodes, each with the highest value of `silenceMs` that it has reached. */
  get silent(): ReadonlyMap<number, number> {
    const silent = new Map<number, number>();
    for (const [nodeIndex, { silentMs }] of this.#nodes) {
      if (silentMs < silenceMs.unresponsive) continue;
      silent.set(nodeIndex, Math.max(...Object.values(silenceMs).filter((level) => level <= silentMs)));
    }
    return silent;
  }

  /** Whether most watched nodes are unresponsive. The fault is then probably on this node's side. */
  get isInMinority(): boolean {
    return this.silent.size * 2 > this.#nodes.size;
  }

  get lossy(): readonly number[] {
    const lossy: number[] = [];
    for (const [nodeIndex, { isLossy, isFlapping, silentMs }] of this.#nodes)
      if (isLossy || (isFlapping && silentMs < silenceMs.unreachable)) lossy.push(nodeIndex);
    return lossy;
  }

  /** The time when the next probe is due. */
  get wakeAt(): MonotonicTime {
    let wakeAt = Number.POSITIVE_INFINITY;
    for (const { dueAt } of this.#nodes.values()) wakeAt = Math.min(wakeAt, dueAt);
    return wakeAt;
  }

  /** Returns the probes to send now. The caller must first pass all received responses to `recordResponse`. */
  takeDueProbes(now: MonotonicTime): readonly { readonly nodeIndex: number; readonly sequence: number }[] {
    const probes = [];
    for (const [nodeIndex, node] of this.#nodes) {
      // Also include probes that are due soon, so that the process wakes up only once for all of them.
      const toleranceMs = node.timeoutMs > 0 ? 10 : Math.min(this.#getIntervalMs(node), probeIntervalMs) / 4;
      if (node.dueAt > now + toleranceMs) continue;
      trackOutages(node, now);
      node.silentMs += node.timeoutMs;
      if (node.silentMs >= silenceMs.unreachable) Object.assign(node, { gaps: [], isLossy: false });
      node.timeoutMs = Math.min(getTimeoutMs(node.silentMs), this.#getIntervalMs(node));
      node.sentAt = now;
      node.dueAt = now + node.timeoutMs;
      node.sent += 1;
      probes.push({ nodeIndex, sequence: node.sent });
    }
    return probes;
  }

  /** A response counts even after its probe's timeout, so a slow link is neither silent nor lossy. */
  recordResponse(nodeIndex: number, sequence: number): void {
    const node = this.#nodes.get(nodeIndex);
    if (node === undefined || sequence <= node.answered || sequence > node.sent) return;
    node.responseCount += 1;
    if (sequence > node.answered + 1 && node.silentMs < silenceMs.unresponsive) node.gaps.push(node.responseCount);
    if (node.gaps[0] === node.responseCount - loss.responses) node.gaps.shift();
    node.isLossy = node.gaps.length >= (node.isLossy ? loss.suspectGaps : loss.lossyGaps);
    node.answered = sequence;
    node.timeoutMs = 0;
    node.silentMs = 0;
    node.dueAt = node.sentAt + this.#getIntervalMs(node);
  }

  #getIntervalMs({ gaps, isLossy }: ProbeState): number {
    const intervalMs = gaps.length > 0 ? samplingIntervalMs[isLossy ? "lossy" : "suspect"] : probeIntervalMs;
    return Math.max(intervalMs, this.#nodes.size * intervalMsPerNode);
  }
}

/** Call this before the timeout is added to the silence. A node that has never responded is still starting. */
function trackOutages(node: ProbeState, now: MonotonicTime): void {
  const { silentMs, timeoutMs, responseCount, outageAt } = node;
  const isRecent = now - outageAt <= flapMs;
  node.isFlapping &&= isRecent;
  if (responseCount === 0 || silentMs >= silenceMs.unresponsive || silentMs + timeoutMs < silenceMs.unresponsive)
    return;
  node.isFlapping = isRecent;
  node.outageAt = now;
}

function getTimeoutMs(silentMs: number): number {
  // A timeout of one second can share a wakeup with the heartbeat.
  if (silentMs === 0 || silentMs >= silenceMs.abandoned) return 1_000;
  return silentMs < silenceMs.unresponsive ? 125 : 500;
}

/**
 * Returns an address in a node's mesh subnet that is never assigned to a task. The node's nftables rules (the "dead"
 * chain) reject connections to this address, even if skeind is not running.
 */
export function getProbeAddress(meshPool: string, nodeIndex: number): string {
  return formatAddress(parseAddress(getNodeGateway(meshPool, nodeIndex)) + 254);
}
