import type { MonotonicTime } from "../base/clock.ts";
import { formatAddress, parseAddress, parseSubnet } from "../base/ip/ipv4.ts";
import type { Desired, DesiredNetwork } from "./desired.ts";
import { sliceGateway } from "./slice.ts";
import { tunnelAddress } from "./wireguard.ts";

/** Liveness probe intervals. */
const times = {
  /** The interval for a responsive node. It grows with the cluster size to keep the probe rate low. */
  healthyMs: 10_000,
  healthyMsPerNode: 50,
  /** The interval for an unresponsive node. */
  silentMs: 500,
} as const;
/**
 * A node is unresponsive after this many consecutive missed probes. At 10% packet loss each way, one in five probes
 * fails, so eight in a row has a probability of two in a million.
 */
const missesMax = 8;
const openQuestionsMax = 32;

interface Watched {
  dueAt: MonotonicTime;
  misses: number;
  isAsked: boolean;
}

/** Schedules liveness probes and tracks which nodes are unresponsive. Nodes are identified by node index. */
export class Reachability {
  readonly #nodes = new Map<number, Watched>();

  /** Sets the nodes to watch. A new node is assumed to be responsive and is probed immediately. */
  watch(slices: ReadonlySet<number>, now: MonotonicTime): void {
    for (const slice of this.#nodes.keys()) if (!slices.has(slice)) this.#nodes.delete(slice);
    for (const slice of slices) {
      if (!this.#nodes.has(slice)) this.#nodes.set(slice, { dueAt: now, misses: 0, isAsked: false });
    }
  }

  get silent(): ReadonlySet<number> {
    return new Set([...this.#nodes].filter(([, { misses }]) => misses >= missesMax).map(([slice]) => slice));
  }

  /** When the next probe is due. Undefined if that depends on the results of in-flight probes. */
  get wakeAt(): MonotonicTime | undefined {
    const idle = [...this.#nodes.values()].filter(({ isAsked }) => !isAsked);
    const isFull = this.#nodes.size - idle.length >= openQuestionsMax;
    return isFull || idle.length === 0 ? undefined : Math.min(...idle.map(({ dueAt }) => dueAt));
  }

  /** Returns the nodes to probe now. The caller must report each result with `answered`, `missed` or `failed`. */
  ask(now: MonotonicTime): readonly number[] {
    const open = [...this.#nodes.values()].filter(({ isAsked }) => isAsked).length;
    // Includes nodes that are due soon, so that the process wakes up once for all of them.
    const due = [...this.#nodes].filter(([, node]) => !node.isAsked && node.dueAt <= now + times.silentMs / 2);
    const next = due.sort(([, left], [, right]) => left.dueAt - right.dueAt).slice(0, openQuestionsMax - open);
    for (const [, node] of next) node.isAsked = true;
    return next.map(([slice]) => slice);
  }

  answered(slice: number, now: MonotonicTime): void {
    this.#settle(slice, { misses: 0, dueAt: now + this.#healthyMs });
  }

  /** Records a probe timeout. The node is probed again immediately, or after a delay if it is already unresponsive. */
  missed(slice: number, now: MonotonicTime): void {
    const misses = Math.min((this.#nodes.get(slice)?.misses ?? 0) + 1, missesMax);
    this.#settle(slice, { misses, dueAt: misses < missesMax ? now : now + times.silentMs });
  }

  /** Records that the probe could not be sent, which says nothing about the node's health. */
  failed(slice: number, now: MonotonicTime): void {
    this.#settle(slice, { dueAt: now + times.silentMs });
  }

  get #healthyMs(): number {
    return Math.max(times.healthyMs, this.#nodes.size * times.healthyMsPerNode);
  }

  #settle(slice: number, change: Partial<Watched>): void {
    const node = this.#nodes.get(slice);
    if (node !== undefined) Object.assign(node, change, { isAsked: false });
  }
}

/**
 * Returns an address in a node's mesh subnet that is never given to a task. The node's nftables rules (the "dead"
 * chain) reject connections to it, even if skeind is not running.
 */
export function unusedAddress(meshPool: string, slice: number): string {
  return formatAddress(parseAddress(sliceGateway(meshPool, slice)) + 254);
}

/** Returns the indexes of the other nodes that host backends for this node's rules and DNS records. */
export function slicesInUse(desired: Desired): ReadonlySet<number> {
  const nodes = nodesOf(desired);
  const ports = desired.ports.flatMap(({ backends }) => backends.map(({ address }) => nodes.onMesh(address)));
  const services = [...desired.networks.values()].flatMap((network) => {
    const sliceOf = nodes.onNetwork(network);
    return network.services.flatMap(({ backends }) => backends.map(({ address }) => sliceOf(address)));
  });
  return new Set([...ports, ...services].filter((slice) => slice !== undefined));
}

/**
 * Removes the tasks on unresponsive nodes from published ports, virtual IPs and DNS. They are kept if no other task is
 * left, because the fault may be on this node.
 */
export function withoutSilent(desired: Desired, silent: ReadonlySet<number>): Desired {
  if (silent.size === 0) return desired;
  const nodes = nodesOf(desired);
  const networks = [...desired.networks].map(([id, network]) => {
    const sliceOf = nodes.onNetwork(network);
    return [id, { ...network, services: network.services.map((service) => heard(service, sliceOf, silent)) }] as const;
  });
  const ports = desired.ports.map((port) => heard(port, nodes.onMesh, silent));
  return { ...desired, networks: new Map(networks), ports };
}

type SliceOf = (address: string) => number | undefined;

function heard<Item extends { readonly backends: readonly { readonly address: string }[] }>(
  item: Item,
  sliceOf: SliceOf,
  silent: ReadonlySet<number>,
): Item {
  const backends = item.backends.filter(({ address }) => !silent.has(sliceOf(address) ?? 0)); // No node has index 0.
  return backends.length === 0 || backends.length === item.backends.length ? item : { ...item, backends };
}

/** Returns functions that map an address to the index of its remote node. They return undefined for local addresses. */
function nodesOf({ self, peers }: Desired): {
  readonly onMesh: SliceOf;
  readonly onNetwork: (network: Pick<DesiredNetwork, "remotes">) => SliceOf;
} {
  const { base } = parseSubnet(self.meshPool);
  const slices = new Map(peers.map(({ dataPathAddress, slice }) => [dataPathAddress, slice]));
  if (self.encryption !== undefined) for (const { slice } of peers) slices.set(tunnelAddress(slice), slice);
  const known = new Set(slices.values());
  return {
    onMesh: (address) => {
      const slice = Math.floor((parseAddress(address) - base) / 256);
      return known.has(slice) ? slice : undefined;
    },
    onNetwork: ({ remotes }) => {
      const tunnels = new Map(remotes.map(({ address, dataPathAddress }) => [address, dataPathAddress]));
      return (address) => slices.get(tunnels.get(address) ?? "");
    },
  };
}
