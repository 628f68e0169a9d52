import { getErrorMessage } from "../../../base/error.ts";
import { maxPathMtu } from "../../../model/node/node.ts";
import type { Assignments, PeerItem } from "../../../model/task/assignment.ts";
import type { DesiredDataPlane } from "../../desired-state.ts";
import { getClusterMtu, selectProbePeers } from "../../mtu/discovery.ts";
import { UnderlayLink } from "../host/links.ts";
import { type ProbeRequest, probePathMtus } from "./probe.ts";

export interface UnderlayOptions extends Pick<ProbeRequest, "tunnel"> {
  readonly log: (message: string) => void;
  readonly signal: AbortSignal;
  /** Called when `ownMtu` may have changed. */
  readonly onChange: () => void;
}

/** The normal interval between measurements, and the interval after a suspected MTU change. */
const [normalIntervalMs, recheckIntervalMs] = [60_000, 3_000];

/** Tracks the path MTU of the underlay network between the nodes. */
export class Underlay {
  readonly link = new UnderlayLink();
  readonly #options: UnderlayOptions;
  #peers: readonly PeerItem[] = [];
  /**
   * The path MTUs that are lower than the interface MTU, by node index. If a peer does not respond, its last measured
   * value is kept.
   */
  #lowMtuPaths: ReadonlyMap<number, number> = new Map();
  #pendingMeasurement: Promise<void> | undefined;
  #measuredAt = Number.NEGATIVE_INFINITY;
  #needsRecheck = false;
  /** The interface's MTU at the last measurement. */
  #interfaceMtu: number | undefined;
  #failure: string | undefined;
  #onOwnMtu: (mtu: number) => void = () => {};

  constructor(options: UnderlayOptions) {
    this.#options = options;
  }

  /**
   * Returns the MTU that this node reports. This is the interface MTU or the smallest path MTU to another node,
   * whichever is lower.
   */
  ownMtu(address: string): number {
    return Math.min(this.link.getMtu(address), maxPathMtu, ...this.#lowMtuPaths.values());
  }

  onOwnMtu(listener: (mtu: number) => void): void {
    this.#onOwnMtu = listener;
  }

  /** Returns the maximum size of this node's tunnel packets. */
  getTunnelMtu(address: string): number {
    return getClusterMtu(this.ownMtu(address), this.#peers);
  }

  /** Records the path MTUs that other nodes reported, and returns the resulting MTU for this node. */
  updatePeers(assignments: Assignments): number {
    const self = assignments.get("self");
    const ownNodeId = self?.kind === "self" ? self.nodeId : undefined;
    const peers = [...assignments.values()].filter(
      (item): item is PeerItem => item.kind === "peer" && item.nodeId !== ownNodeId,
    );
    const before = this.#peers;
    this.#needsRecheck ||=
      peers.length !== before.length || peers.some(({ pathMtu }, at) => pathMtu !== before[at]?.pathMtu);
    this.#peers = peers;
    return this.getTunnelMtu(self?.kind === "self" ? self.dataPathAddress : "");
  }

  /**
   * Starts a path MTU measurement if one is due. `hasNetworkChanged` indicates that interfaces, addresses or routes
   * have changed.
   */
  check(desired: DesiredDataPlane, hasNetworkChanged: boolean): void {
    this.#needsRecheck ||= hasNetworkChanged;
    const now = performance.now();
    if (
      this.#pendingMeasurement !== undefined ||
      now - this.#measuredAt < (this.#needsRecheck ? recheckIntervalMs : normalIntervalMs)
    )
      return;
    [this.#measuredAt, this.#needsRecheck] = [now, false];
    this.#pendingMeasurement = this.#measure(desired)
      .catch((error: unknown) => this.#logFailure(error))
      .finally(() => {
        this.#pendingMeasurement = undefined;
      });
  }

  async idle(): Promise<void> {
    await this.#pendingMeasurement;
  }

  async #measure({ self, peers: all }: DesiredDataPlane): Promise<void> {
    const { log, signal, tunnel, onChange } = this.#options;
    const interfaceMtu = Math.min(this.link.getMtu(self.dataPathAddress), maxPathMtu);
    const peers = selectProbePeers(self.slice, all);
    const before = this.#lowMtuPaths;
    const found = await this.#probe({ self, peers, interfaceMtu, before, tunnel });
    if (signal.aborted) return;
    const lowMtuPaths = new Map<number, number>();
    let isChanged = false;
    for (const { slice, nodeId, dataPathAddress } of peers) {
      const mtu = found.get(slice) ?? before.get(slice) ?? interfaceMtu;
      if (mtu < interfaceMtu) lowMtuPaths.set(slice, mtu);
      if (lowMtuPaths.get(slice) === before.get(slice)) continue;
      log(`path MTU to node ${nodeId} (${dataPathAddress}) is ${mtu} bytes`);
      isChanged = true;
    }
    this.#lowMtuPaths = lowMtuPaths;
    if (isChanged || lowMtuPaths.size !== before.size || interfaceMtu !== (this.#interfaceMtu ?? interfaceMtu))
      onChange();
    this.#interfaceMtu = interfaceMtu;
    this.#onOwnMtu(this.ownMtu(self.dataPathAddress));
  }

  async #probe(request: ProbeRequest): Promise<ReadonlyMap<number, number>> {
    try {
      if (request.peers.length > 0) return await probePathMtus(request, this.#options.signal);
    } catch (error) {
      this.#logFailure(error);
    }
    return new Map();
  }

  #logFailure(error: unknown): void {
    const { log, signal } = this.#options;
    const failure = `failed to measure the path MTU: ${getErrorMessage(error)}`;
    if (!signal.aborted && failure !== this.#failure) log(failure);
    this.#failure = failure;
  }
}
