import type { Clock } from "../../../base/clock.ts";
import { waitCoalesced } from "../../../base/io/coalesced-wait.ts";
import {
  type Generation,
  getClaimedGeneration,
  isNewerGeneration,
  listRivalAddresses,
} from "../../../model/cluster/generation.ts";
import type { View } from "../../../model/cluster/view.ts";
import { asId, type ClusterId, type NodeId } from "../../../model/shared/id.ts";
import type { skein } from "../../../proto/gen/skein.js";
import { isRemoved } from "../../ca/issue.ts";

export type GenerationClaim = skein.v1.GenerationClaim.$Properties;

export interface GenerationPort {
  readonly nodeId: NodeId;
  readonly clusterId: ClusterId;
  readonly raftId: number;
  /** This manager's advertised "host:port". */
  readonly address: string;
  readonly clock: Clock;
  readonly view: () => View;
  readonly leaderAddress: () => string | undefined;
  /** Sends this manager's claim, and returns the other manager's claim. Rejects if no manager responds in time. */
  readonly exchange: (address: string, claim: GenerationClaim, signal: AbortSignal) => Promise<GenerationClaim>;
  /** Called with the address of a manager of a newer generation. */
  readonly onReplaced: (address: string) => void;
}

const checkPeriodMs = 3_000;
/** A large cluster checks its workers in turns. */
const maxWorkersPerCheck = 32;

/**
 * Compares this cluster's generation with the managers that may continue it separately. Both sides send their claim,
 * because the old managers may not have the address of the new manager.
 */
export class GenerationGuard {
  readonly #port: GenerationPort;
  #checkCount = 0;

  constructor(port: GenerationPort) {
    this.#port = port;
  }

  /** Returns an empty claim in a drill, and until the state has recorded this manager's own recovery. */
  get claim(): GenerationClaim {
    const { nodeId, clusterId, address, leaderAddress } = this.#port;
    const generation = this.#generation;
    if (generation === undefined) return {};
    const { number, nodeId: recoveredBy } = generation;
    return { clusterId, nodeId, number, recoveredBy, leaderAddress: leaderAddress() ?? address };
  }

  /** Handles the claim of an authenticated manager. */
  receive(claim: GenerationClaim): void {
    const address = this.#getAddressIfNewer(claim);
    if (address !== undefined) this.#port.onReplaced(address);
  }

  /** Tries to reach the other nodes once. Returns the address of a newer generation as soon as one responds. */
  findNewer(includesReady: boolean, signal: AbortSignal): Promise<string | undefined> {
    const { promise, resolve } = Promise.withResolvers<string | undefined>();
    const exchanges = this.#selectAddresses(includesReady).map(async (address) => {
      // A failure is the normal result, because the node is down or is a worker.
      const claim = await this.#port.exchange(address, this.claim, signal).catch(() => ({}));
      const newer = this.#getAddressIfNewer(claim);
      if (newer !== undefined) resolve(newer);
    });
    void Promise.all(exchanges).then(() => resolve(undefined));
    return promise;
  }

  /** Runs on the leader until the signal aborts. */
  async watch(signal: AbortSignal): Promise<void> {
    for (;;) {
      await waitCoalesced(checkPeriodMs, signal).catch(() => undefined); // The wait rejects only when the signal aborts.
      const address = signal.aborted ? undefined : await this.findNewer(false, signal);
      if (signal.aborted) return;
      if (address !== undefined) return this.#port.onReplaced(address);
    }
  }

  get #generation(): Generation | undefined {
    const { view, nodeId, raftId } = this.#port;
    return view().node(nodeId)?.manager?.raftId === raftId ? getClaimedGeneration(view()) : undefined;
  }

  #selectAddresses(includesReady: boolean): readonly string[] {
    const { view, address: ownAddress, clock } = this.#port;
    if (this.#generation === undefined) return [];
    const { managers, workers } = listRivalAddresses(view(), { ownAddress, includesReady, now: clock.now() });
    const start = (this.#checkCount % Math.ceil(workers.length / maxWorkersPerCheck || 1)) * maxWorkersPerCheck;
    this.#checkCount += 1;
    return [...managers, ...workers.slice(start, start + maxWorkersPerCheck)];
  }

  #getAddressIfNewer(claim: GenerationClaim): string | undefined {
    const { view, clusterId, nodeId, clock } = this.#port;
    const [own, cluster] = [this.#generation, view().cluster()];
    if (own === undefined || cluster === undefined || claim.clusterId !== clusterId) return undefined;
    // A copy of this node's state directory has this node's ID, so this node could not join it.
    if (claim.nodeId === nodeId || isRemoved(cluster, asId(claim.nodeId ?? ""), clock.now())) return undefined;
    const other = { number: claim.number ?? 0, nodeId: claim.recoveredBy ?? "" };
    const isNewer = Number.isSafeInteger(other.number) && isNewerGeneration(other, own);
    return (isNewer && claim.leaderAddress) || undefined;
  }
}
