import { getErrorMessage } from "../../base/error.ts";
import { pathMtuMax } from "../../model/node/node.ts";
import type { Assignments, PeerItem } from "../../model/task/assignment.ts";
import type { Desired } from "../desired.ts";
import { probedPeers, sharedMtu } from "../path-mtu.ts";
import { UnderlayLink } from "./host-links.ts";
import { type ProbeRequest, probePathMtus } from "./mtu-probe.ts";

export interface UnderlayOptions extends Pick<ProbeRequest, "tunnel"> {
  readonly log: (message: string) => void;
  readonly signal: AbortSignal;
  /** Called when `ownMtu` may have changed. */
  readonly onChange: () => void;
}

/** The interval between measurements: normally, and after a suspected change. */
const [calmMs, doubtMs] = [60_000, 3_000];

/** Tracks the path MTU of the underlay network between the nodes. */
export class Underlay {
  readonly link = new UnderlayLink();
  readonly #options: UnderlayOptions;
  #peers: readonly PeerItem[] = [];
  /** The path MTUs that are below the interface MTU, by node index. An unresponsive peer keeps its last value. */
  #narrow: ReadonlyMap<number, number> = new Map();
  #measuring: Promise<void> | undefined;
  #measuredAt = Number.NEGATIVE_INFINITY;
  #isInDoubt = false;
  /** The interface's MTU at the last measurement. */
  #interfaceMtu: number | undefined;
  #failure: string | undefined;
  #onOwnMtu: (mtu: number) => void = () => {};

  constructor(options: UnderlayOptions) {
    this.#options = options;
  }

  /** Returns the MTU that this node reports: the smallest MTU of its interface and its paths. */
  ownMtu(address: string): number {
    return Math.min(this.link.getMtu(address), pathMtuMax, ...this.#narrow.values());
  }

  onOwnMtu(listener: (mtu: number) => void): void {
    this.#onOwnMtu = listener;
  }

  /** Returns the MTU that this node's tunnel packets must fit into. */
  getMtu(address: string): number {
    return sharedMtu(this.ownMtu(address), this.#peers) ?? this.link.getMtu(address);
  }

  /** Records the path MTUs that other nodes reported, and returns the resulting MTU for this node. */
  follow(assignments: Assignments): number {
    const self = assignments.get("self");
    const own = self?.kind === "self" ? self.nodeId : undefined;
    const peers = [...assignments.values()].filter(
      (item): item is PeerItem => item.kind === "peer" && item.nodeId !== own,
    );
    const before = this.#peers;
    this.#isInDoubt ||=
      peers.length !== before.length || peers.some(({ pathMtu }, at) => pathMtu !== before[at]?.pathMtu);
    this.#peers = peers;
    return this.getMtu(self?.kind === "self" ? self.dataPathAddress : "");
  }

  /** Starts a measurement if one is due. The flag indicates that interfaces, addresses or routes have changed. */
  check(desired: Desired, hasNews: boolean): void {
    if (hasNews) this.link.forget();
    this.#isInDoubt ||= hasNews;
    const now = performance.now();
    if (this.#measuring !== undefined || now - this.#measuredAt < (this.#isInDoubt ? doubtMs : calmMs)) return;
    [this.#measuredAt, this.#isInDoubt] = [now, false];
    this.#measuring = this.#measure(desired)
      .catch((error: unknown) => this.#failed(error))
      .finally(() => {
        this.#measuring = undefined;
      });
  }

  async idle(): Promise<void> {
    await this.#measuring;
  }

  async #measure({ self, peers: all }: Desired): Promise<void> {
    const { log, signal, tunnel, onChange } = this.#options;
    const interfaceMtu = Math.min(this.link.getMtu(self.dataPathAddress), pathMtuMax);
    const peers = sharedMtu(interfaceMtu, all) === undefined ? [] : probedPeers(self.slice, all);
    const before = this.#narrow;
    const found = await this.#probe({ self, peers, interfaceMtu, before, tunnel });
    if (signal.aborted) return;
    const narrow = new Map<number, number>();
    let isChanged = false;
    for (const { slice, nodeId, dataPathAddress } of peers) {
      const mtu = found.get(slice) ?? before.get(slice) ?? interfaceMtu;
      if (mtu < interfaceMtu) narrow.set(slice, mtu);
      if (narrow.get(slice) === before.get(slice)) continue;
      log(`path MTU to node ${nodeId} (${dataPathAddress}) is ${mtu} bytes`);
      isChanged = true;
    }
    this.#narrow = narrow;
    if (isChanged || narrow.size !== before.size || interfaceMtu !== (this.#interfaceMtu ?? interfaceMtu)) onChange();
    this.#interfaceMtu = interfaceMtu;
    this.#onOwnMtu(this.ownMtu(self.dataPathAddress));
  }

  async #probe(request: ProbeRequest): Promise<ReadonlyMap<number, number>> {
    try {
      if (request.peers.length > 0) return await probePathMtus(request, this.#options.signal);
    } catch (error) {
      this.#failed(error);
    }
    return new Map();
  }

  #failed(error: unknown): void {
    const { log, signal } = this.#options;
    const failure = `failed to measure the path MTU: ${getErrorMessage(error)}`;
    if (!signal.aborted && failure !== this.#failure) log(failure);
    this.#failure = failure;
  }
}
