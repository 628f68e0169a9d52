import type { MonotonicTime } from "../base/clock.ts";
import { formatAddress, parseAddress, parseSubnet } from "../base/ip/ipv4.ts";
import type { Desired, DesiredNetwork } from "./desired.ts";
import { sliceGateway } from "./slice.ts";
import { tunnelAddress } from "./wireguard.ts";

/** How often nodes are asked for a sign of life. */
const times = {
  /** A node that answers. The more nodes there are, the less often each is asked, so that the work stays small. */
  calmMs: 10_000,
  calmMsPerNode: 50,
  /** A silent node, between two questions. */
  silentMs: 500,
} as const;
/**
 * A node is silent after this many unanswered questions in a row. If a tenth of all packets is lost each way, every fifth question fails:
 * eight in a row are two in a million.
 */
const missesMax = 8;
const openQuestionsMax = 32;

interface Watched {
  dueAt: MonotonicTime;
  misses: number;
  isAsked: boolean;
}

/** Decides which nodes to ask for a sign of life, and which of them are silent. Nodes are known by their slices. */
export class Reachability {
  readonly #nodes = new Map<number, Watched>();

  /** Sets the nodes to watch. A new one counts as answering, and is asked at once. */
  watch(slices: ReadonlySet<number>, now: MonotonicTime): void {
    for (const slice of this.#nodes.keys()) if (!slices.has(slice)) this.#nodes.delete(slice);
    for (const slice of slices) {
      if (!this.#nodes.has(slice)) this.#nodes.set(slice, { dueAt: now, misses: 0, isAsked: false });
    }
  }

  get silent(): ReadonlySet<number> {
    return new Set([...this.#nodes].filter(([, { misses }]) => misses >= missesMax).map(([slice]) => slice));
  }

  /** When the next question is due; undefined if that depends on the answers to open ones. */
  get wakeAt(): MonotonicTime | undefined {
    const idle = [...this.#nodes.values()].filter(({ isAsked }) => !isAsked);
    const isFull = this.#nodes.size - idle.length >= openQuestionsMax;
    return isFull || idle.length === 0 ? undefined : Math.min(...idle.map(({ dueAt }) => dueAt));
  }

  /** The nodes to ask now. The caller must tell the result of each question: `answered`, `missed` or `failed`. */
  ask(now: MonotonicTime): readonly number[] {
    const open = [...this.#nodes.values()].filter(({ isAsked }) => isAsked).length;
    // Nodes that are due soon are asked as well, so that the process wakes up once for all of them.
    const due = [...this.#nodes].filter(([, node]) => !node.isAsked && node.dueAt <= now + times.silentMs / 2);
    const next = due.sort(([, left], [, right]) => left.dueAt - right.dueAt).slice(0, openQuestionsMax - open);
    for (const [, node] of next) node.isAsked = true;
    return next.map(([slice]) => slice);
  }

  answered(slice: number, now: MonotonicTime): void {
    this.#settle(slice, { misses: 0, dueAt: now + this.#calmMs });
  }

  /** The node has not answered in time. It is asked again at once, or after a pause if it is silent already. */
  missed(slice: number, now: MonotonicTime): void {
    const misses = Math.min((this.#nodes.get(slice)?.misses ?? 0) + 1, missesMax);
    this.#settle(slice, { misses, dueAt: misses < missesMax ? now : now + times.silentMs });
  }

  /** The question could not be sent, which says nothing about the node. */
  failed(slice: number, now: MonotonicTime): void {
    this.#settle(slice, { dueAt: now + times.silentMs });
  }

  get #calmMs(): number {
    return Math.max(times.calmMs, this.#nodes.size * times.calmMsPerNode);
  }

  #settle(slice: number, change: Partial<Watched>): void {
    const node = this.#nodes.get(slice);
    if (node !== undefined) Object.assign(node, change, { isAsked: false });
  }
}

/**
 * An address of a node's slice that no task ever has. A connection to it is refused by the node's packet rules (the chain "dead"), whether
 * or not any program runs there.
 */
export function unusedAddress(meshPool: string, slice: number): string {
  return formatAddress(parseAddress(sliceGateway(meshPool, slice)) + 254);
}

/** The slices of the other nodes that this node's rules and names lead to. */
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
 * The desired state without tasks on silent nodes, for published ports, virtual IPs and names. Where no other task is left, they stay:
 * perhaps it is this node that hears nothing.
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
  const backends = item.backends.filter(({ address }) => !silent.has(sliceOf(address) ?? 0)); // No node has slice 0.
  return backends.length === 0 || backends.length === item.backends.length ? item : { ...item, backends };
}

/** Functions that find the other node that has an address; they return undefined for this node's own. */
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
