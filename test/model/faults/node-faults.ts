import type { TestLeader } from "../../../manager/plan/scenario/leader.ts";
import type { NodeDescription } from "../../../model/node/node.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { TaskReport } from "../../../model/task/assignment.ts";

/**
 * The last two are not faults of a host. With `mount`, the services need a path that the node lacks. With `accuses`, the
 * node wrongly reports one peer as unreachable and lossy.
 */
export const faultKinds = ["hang", "isolated", "lossy", "memory", "starts", "mount", "accuses"] as const;
/** The faults that make members leave a node. */
export const memberFaults = ["full", "frozen", "readonly", "lossy"] as const;
export type FaultKind = (typeof faultKinds | typeof memberFaults)[number];

const creationErrors: Partial<Record<FaultKind, string>> = {
  starts: "mkdir /var/lib/docker/containers: read-only file system",
  mount: 'invalid mount config for type "bind": bind source path does not exist: /srv',
};

/** The real faults of the simulated nodes, and the reports that they cause. The leader receives only the reports. */
export class NodeFaults {
  readonly #world: TestLeader;
  readonly #current = new Map<NodeId, FaultKind>();
  readonly #history: { readonly id: NodeId; readonly kind: FaultKind }[] = [];

  constructor(world: TestLeader) {
    this.#world = world;
  }

  get isAnyActive(): boolean {
    return this.#current.size > 0;
  }

  /** Loss on several nodes, or a false report, can be attributed to a healthy node. */
  get hasEverHadLoss(): boolean {
    return this.#history.some(({ kind }) => kind === "lossy" || kind === "accuses");
  }

  impair(id: NodeId, kind: FaultKind): void {
    // The safeguards tolerate the false reports of one node.
    if (kind === "accuses" && this.#history.some((fault) => fault.kind === kind && fault.id !== id)) return;
    this.#current.set(id, kind);
    this.#history.push({ id, kind });
    this.report();
  }

  repair(ids: readonly NodeId[] = [...this.#current.keys()]): void {
    for (const id of ids) this.#current.delete(id);
    this.report();
  }

  has(id: NodeId, kind: FaultKind): boolean {
    return this.#current.get(id) === kind;
  }

  /** Reports lag behind, so the leader may rightly act on a fault that has been repaired. */
  hasEverHad(id: NodeId, kind: FaultKind): boolean {
    return this.#history.some((fault) => fault.id === id && fault.kind === kind);
  }

  getCreationError(id: NodeId): string | undefined {
    const kind = this.#current.get(id);
    return kind && creationErrors[kind];
  }

  addErrors(id: NodeId, reports: readonly TaskReport[]): readonly TaskReport[] {
    const error = this.getCreationError(id);
    return reports.map((report) =>
      report.state === "rejected" && error !== undefined ? { ...report, error } : report,
    );
  }

  /** Sends each connected node's description in a cycle of its own, so that the leader also sees partial evidence. */
  report(): void {
    if (this.#history.length === 0) return;
    for (const { id: nodeId, status, description: before } of [...this.#world.state.nodes()]) {
      if (status.state !== "ready" || before === undefined) continue;
      const description = { ...before, ...this.#describe(nodeId) };
      if (JSON.stringify(description) !== JSON.stringify(before))
        this.#world.observe({ kind: "nodeStatus", nodeId, state: "ready", message: "", description });
    }
  }

  #describe(id: NodeId): Partial<NodeDescription> {
    const peers = [...this.#world.state.nodes()].map((node) => node.id).filter((peer) => peer !== id);
    const listPeers = (kind: FaultKind): readonly NodeId[] =>
      peers.filter(
        (peer) => (this.has(id, "accuses") && peer === peers[0]) || this.has(id, kind) || this.has(peer, kind),
      );
    return {
      runtimeHang: this.has(id, "hang") ? "the runtime does not respond" : "",
      meshReach: this.has(id, "isolated") ? "none" : "managers",
      unreachablePeers: listPeers("isolated"),
      lossyPeers: listPeers("lossy"),
      exhaustedDisks: this.has(id, "full") ? ["/data"] : [],
      hungDisks: this.has(id, "frozen") ? ["/data"] : [],
      readOnlyDisks: this.has(id, "readonly") ? ["/data"] : [],
      isLowOnMemory: this.has(id, "memory"),
    };
  }
}
