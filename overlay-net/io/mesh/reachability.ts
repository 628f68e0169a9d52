import type { MeshReachability } from "../../../model/node/reachability.ts";
import type { PeerItem } from "../../../model/task/assignment.ts";
import type { DesiredDataPlane } from "../../desired-state.ts";

export interface MeshReachabilityOptions {
  /** Resolves to whether the peer responds over the routing mesh. */
  readonly probe: (self: DesiredDataPlane["self"], peer: PeerItem) => Promise<boolean>;
  readonly now: () => number;
  readonly log: (message: string) => void;
}

/** The probe interval while a manager is responding. While no manager responds, probes are sent on every check. */
const healthyIntervalMs = 20_000;
/**
 * A failure is reported after this many consecutive failed probe rounds. The first rounds may fail because peers need a
 * moment to learn about a new node.
 */
const maxFailedRounds = 5;
const workersPerRound = 16;

/**
 * Probes whether this node can reach the cluster over the data plane, so that the leader does not place tasks on an
 * unreachable node.
 */
export class MeshReachabilityMonitor {
  readonly #options: MeshReachabilityOptions;
  #reachability: MeshReachability = "probing";
  #failedRounds = 0;
  #hasWorkerResponded = false;
  #nextWorkerIndex = 0;
  #nextRoundAt = 0;
  #managers = "";
  #runningRound: Promise<void> | undefined;
  #listener: (reach: MeshReachability) => void = () => {};

  constructor(options: MeshReachabilityOptions) {
    this.#options = options;
  }

  get reach(): MeshReachability {
    return this.#reachability;
  }

  onChange(listener: (reach: MeshReachability) => void): void {
    this.#listener = listener;
  }

  /** Starts a round of probes if one is due. Resolves when the current round finishes. */
  check(desired: Pick<DesiredDataPlane, "self" | "peers">): Promise<void> {
    const managers = desired.peers.filter(({ isManager }) => isManager);
    const ids = managers.map(({ nodeId }) => nodeId).join();
    if (this.#runningRound === undefined && (ids !== this.#managers || this.#options.now() >= this.#nextRoundAt)) {
      this.#managers = ids;
      this.#runningRound = this.#probe(desired, managers).finally(() => {
        this.#runningRound = undefined;
      });
    }
    return this.#runningRound ?? Promise.resolve();
  }

  async #probe(
    { self, peers }: Pick<DesiredDataPlane, "self" | "peers">,
    managers: readonly PeerItem[],
  ): Promise<void> {
    const doesAnyPeerRespond = async (nodes: readonly PeerItem[]): Promise<boolean> =>
      (await Promise.all(nodes.map((peer) => this.#options.probe(self, peer)))).includes(true);
    // If this node is the only manager, it is always considered reachable. Its probes may go unanswered simply because
    // all other nodes are down.
    if (managers.length === 0 || (await doesAnyPeerRespond(managers))) {
      [this.#failedRounds, this.#hasWorkerResponded, this.#nextRoundAt] = [
        0,
        false,
        this.#options.now() + healthyIntervalMs,
      ];
      return this.#report("managers");
    }
    this.#nextRoundAt = 0;
    this.#hasWorkerResponded ||= await doesAnyPeerRespond(this.#takeNextWorkerBatch(peers));
    this.#failedRounds += 1;
    if (this.#failedRounds < maxFailedRounds) return;
    this.#report(this.#hasWorkerResponded ? "workers" : "none");
    [this.#failedRounds, this.#hasWorkerResponded] = [0, false];
  }

  #takeNextWorkerBatch(peers: readonly PeerItem[]): readonly PeerItem[] {
    const workers = peers.filter(({ isManager }) => !isManager);
    const from = this.#nextWorkerIndex < workers.length ? this.#nextWorkerIndex : 0;
    this.#nextWorkerIndex = from + workersPerRound;
    return workers.slice(from, this.#nextWorkerIndex);
  }

  #report(reach: MeshReachability): void {
    if (reach === this.#reachability) return;
    if (reach !== "managers")
      this.#options.log(`no ${reach === "none" ? "node" : "manager"} responds on the routing mesh; run "skein doctor"`);
    this.#reachability = reach;
    this.#listener(reach);
  }
}
