import type { MonotonicTime } from "../../base/clock.ts";
import { formatAddress, parseAddress, parseSubnet } from "../../base/ip/ipv4.ts";
import type { DesiredDataPlane, DesiredNetwork } from "../desired-state.ts";
import { getNodeGateway } from "../ipam/node-index.ts";
import { getTunnelAddress } from "../wireguard/tunnel.ts";

/** Liveness probe intervals. */
const probeIntervals = {
  /** The probe interval for a responsive node. The interval grows with the cluster size to keep the probe rate low. */
  responsiveIntervalMs: 10_000,
  responsiveExtraMsPerNode: 50,
  /** The interval for an unresponsive node. */
  unresponsiveIntervalMs: 500,
} as const;
/**
 * A node is considered unresponsive after this many consecutive missed probes. False alarms are rare even with 10%
 * packet loss in each direction. One in five probes then fails, so the chance of eight failures in a row is about two
 * in a million.
 */
const maxMissedProbes = 8;
const maxInFlightProbes = 32;

interface ProbeState {
  dueAt: MonotonicTime;
  misses: number;
  isInFlight: boolean;
}

/** Schedules liveness probes and tracks which nodes are unresponsive. Nodes are identified by node index. */
export class LivenessTracker {
  readonly #nodes = new Map<number, ProbeState>();

  /** Sets the nodes to watch. A new node is assumed to be responsive and is probed immediately. */
  watch(nodeIndexes: ReadonlySet<number>, now: MonotonicTime): void {
    for (const nodeIndex of this.#nodes.keys()) if (!nodeIndexes.has(nodeIndex)) this.#nodes.delete(nodeIndex);
    for (const nodeIndex of nodeIndexes) {
      if (!this.#nodes.has(nodeIndex)) this.#nodes.set(nodeIndex, { dueAt: now, misses: 0, isInFlight: false });
    }
  }

  /** Moves the next probe of these nodes forward. */
  probeNow(nodeIndexes: ReadonlySet<number>, now: MonotonicTime): void {
    for (const [nodeIndex, node] of this.#nodes) if (nodeIndexes.has(nodeIndex)) node.dueAt = Math.min(node.dueAt, now);
  }

  get silent(): ReadonlySet<number> {
    return new Set(
      [...this.#nodes].filter(([, { misses }]) => misses >= maxMissedProbes).map(([nodeIndex]) => nodeIndex),
    );
  }

  /**
   * The time when the next probe is due. Undefined if that time depends on the results of probes that are still in
   * flight.
   */
  get wakeAt(): MonotonicTime | undefined {
    const nodesWithoutPendingProbe = [...this.#nodes.values()].filter(({ isInFlight }) => !isInFlight);
    const isInFlightLimitReached = this.#nodes.size - nodesWithoutPendingProbe.length >= maxInFlightProbes;
    return isInFlightLimitReached || nodesWithoutPendingProbe.length === 0
      ? undefined
      : Math.min(...nodesWithoutPendingProbe.map(({ dueAt }) => dueAt));
  }

  /** Returns the nodes to probe now. The caller must report each result with `answered`, `missed` or `failed`. */
  takeDueProbes(now: MonotonicTime): readonly number[] {
    const inFlightProbeCount = [...this.#nodes.values()].filter(({ isInFlight }) => isInFlight).length;
    // Also include nodes whose probe is due soon, so that the process wakes up only once for all of them.
    const dueNodes = [...this.#nodes].filter(
      ([, node]) => !node.isInFlight && node.dueAt <= now + probeIntervals.unresponsiveIntervalMs / 2,
    );
    const next = dueNodes
      .sort(([, left], [, right]) => left.dueAt - right.dueAt)
      .slice(0, maxInFlightProbes - inFlightProbeCount);
    for (const [, node] of next) node.isInFlight = true;
    return next.map(([nodeIndex]) => nodeIndex);
  }

  answered(nodeIndex: number, now: MonotonicTime): void {
    this.#recordResult(nodeIndex, { misses: 0, dueAt: now + this.#responsiveIntervalMs });
  }

  /** Records a probe timeout. The node is probed again immediately, or after a delay if it is already unresponsive. */
  missed(nodeIndex: number, now: MonotonicTime): void {
    const misses = Math.min((this.#nodes.get(nodeIndex)?.misses ?? 0) + 1, maxMissedProbes);
    this.#recordResult(nodeIndex, {
      misses,
      dueAt: misses < maxMissedProbes ? now : now + probeIntervals.unresponsiveIntervalMs,
    });
  }

  /** Records that a probe could not be sent. Such a failure does not affect the node's health status. */
  failed(nodeIndex: number, now: MonotonicTime): void {
    this.#recordResult(nodeIndex, { dueAt: now + probeIntervals.unresponsiveIntervalMs });
  }

  get #responsiveIntervalMs(): number {
    return Math.max(probeIntervals.responsiveIntervalMs, this.#nodes.size * probeIntervals.responsiveExtraMsPerNode);
  }

  #recordResult(nodeIndex: number, change: Partial<ProbeState>): void {
    const node = this.#nodes.get(nodeIndex);
    if (node !== undefined) Object.assign(node, change, { isInFlight: false });
  }
}

/** Longer than a task is drained, plus the time until its node is found to be unresponsive. */
const removedBackendMs = 60_000;

/**
 * Tracks the proxy's current and recently removed backends. A removed backend can still have open requests. Only a probe
 * shows whether these requests can finish: a node is also marked as down if only its `skeind` has stopped.
 */
export class RecentProxyBackends {
  /** The time until which each address is listed. */
  readonly #deadlines = new Map<string, MonotonicTime>();

  /** Sets the current backends, and returns the backends that this call has removed. */
  update(addresses: readonly string[], now: MonotonicTime): readonly string[] {
    const current = new Set(addresses);
    const removed = [...this.#deadlines.keys()].filter(
      (address) => this.#deadlines.get(address) === Number.POSITIVE_INFINITY && !current.has(address),
    );
    for (const address of removed) this.#deadlines.set(address, now + removedBackendMs);
    for (const address of current) this.#deadlines.set(address, Number.POSITIVE_INFINITY);
    return removed;
  }

  /** Returns true if any address has expired. */
  expire(now: MonotonicTime): boolean {
    const { size } = this.#deadlines;
    for (const [address, deadline] of this.#deadlines) if (deadline <= now) this.#deadlines.delete(address);
    return this.#deadlines.size < size;
  }

  get addresses(): readonly string[] {
    return [...this.#deadlines.keys()];
  }
}

/**
 * Returns an address in a node's mesh subnet that is never assigned to a task. The node's nftables rules (the "dead"
 * chain) reject connections to this address, even if skeind is not running.
 */
export function getProbeAddress(meshPool: string, nodeIndex: number): string {
  return formatAddress(parseAddress(getNodeGateway(meshPool, nodeIndex)) + 254);
}

/**
 * Returns the indexes of the other nodes that run this node's backends. These are the tasks that appear in this node's
 * nftables rules, proxy or DNS records.
 */
export function getBackendNodeIndexes(desired: DesiredDataPlane): ReadonlySet<number> {
  const nodes = createNodeLookups(desired);
  const ports = desired.ports.flatMap(({ backends }) => backends.map(({ address }) => nodes.onMesh(address)));
  const services = [...desired.networks.values()].flatMap((network) => {
    const getNodeIndex = nodes.onNetwork(network);
    return network.services.flatMap(({ backends }) => backends.map(({ address }) => getNodeIndex(address)));
  });
  const routes = (desired.proxyBackends ?? []).map(nodes.onMesh);
  return new Set([...ports, ...services, ...routes].filter((nodeIndex) => nodeIndex !== undefined));
}

/** Returns the mesh addresses of the proxy's backends on unresponsive nodes. */
export function findUnresponsiveProxyBackends(
  desired: DesiredDataPlane,
  silent: ReadonlySet<number>,
): ReadonlySet<string> {
  if (silent.size === 0) return new Set();
  const { onMesh } = createNodeLookups(desired);
  return new Set(desired.proxyBackends?.filter((address) => silent.has(onMesh(address) ?? 0)));
}

/**
 * Removes the tasks on unresponsive nodes from published ports, virtual IPs and DNS records. If that would remove all
 * tasks of a service, the function keeps them all, because the fault may be on this node.
 */
export function withoutUnresponsiveBackends(desired: DesiredDataPlane, silent: ReadonlySet<number>): DesiredDataPlane {
  if (silent.size === 0) return desired;
  const nodes = createNodeLookups(desired);
  const networks = [...desired.networks].map(([id, network]) => {
    const getNodeIndex = nodes.onNetwork(network);
    return [
      id,
      { ...network, services: network.services.map((service) => filterBackends(service, getNodeIndex, silent)) },
    ] as const;
  });
  const ports = desired.ports.map((port) => filterBackends(port, nodes.onMesh, silent));
  return { ...desired, networks: new Map(networks), ports };
}

type NodeIndexLookup = (address: string) => number | undefined;

function filterBackends<Item extends { readonly backends: readonly { readonly address: string }[] }>(
  item: Item,
  getNodeIndex: NodeIndexLookup,
  silent: ReadonlySet<number>,
): Item {
  // Local addresses are never removed, because they map to the unused node index 0.
  const backends = item.backends.filter(({ address }) => !silent.has(getNodeIndex(address) ?? 0));
  return backends.length === 0 || backends.length === item.backends.length ? item : { ...item, backends };
}

/**
 * Returns functions that look up which remote node owns an address. They return the node's index, or undefined for a
 * local address.
 */
function createNodeLookups({ self, peers }: DesiredDataPlane): {
  readonly onMesh: NodeIndexLookup;
  readonly onNetwork: (network: Pick<DesiredNetwork, "remotes">) => NodeIndexLookup;
} {
  const { base } = parseSubnet(self.meshPool);
  const nodeIndexes = new Map(peers.map(({ dataPathAddress, slice: nodeIndex }) => [dataPathAddress, nodeIndex]));
  if (self.encryption !== undefined)
    for (const { slice: nodeIndex } of peers) nodeIndexes.set(getTunnelAddress(nodeIndex), nodeIndex);
  const known = new Set(nodeIndexes.values());
  return {
    onMesh: (address) => {
      const nodeIndex = Math.floor((parseAddress(address) - base) / 256);
      return known.has(nodeIndex) ? nodeIndex : undefined;
    },
    onNetwork: ({ remotes }) => {
      const tunnels = new Map(remotes.map(({ address, dataPathAddress }) => [address, dataPathAddress]));
      return (address) => nodeIndexes.get(tunnels.get(address) ?? "");
    },
  };
}
