import type { Duplex } from "node:stream";
import type { View } from "../../../model/cluster/view.ts";
import type { PortConfig } from "../../../model/service/spec.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId, type NodeId, type ServiceId } from "../../../model/shared/id.ts";
import type { UsedVolume } from "../../../model/volume/used-volume.ts";
import type {
  Attachment,
  AttachmentRequest,
  ClusterAccess,
  CommitListener,
  InitRequest,
  JoinRequest,
  NodeBackend,
  PresumedLeader,
  SwarmState,
} from "../backend.ts";

/** An in-memory node backend. Tests set `route` to control where cluster calls go. */
export class FakeNode implements NodeBackend {
  readonly inits: InitRequest[] = [];
  readonly joins: JoinRequest[] = [];
  readonly leaves: boolean[] = [];
  readonly unlocks: string[] = [];
  /** The unlock keys that were revealed to clients. */
  readonly revealedKeys: string[] = [];
  swarm: SwarmState = {
    local: "active",
    role: "manager",
    nodeId: asId("nodeonenodeonenodeonenode"),
    nodeAddress: "192.168.9.11",
    controlAvailable: true,
    hasLeader: true,
    remoteManagers: [{ nodeId: "nodeonenodeonenodeonenode", address: "192.168.9.11:2377" }],
    clusterId: "clusteridclusteridcluster",
  };
  route: () => ClusterAccess = () => {
    throw new SkeinError("NOT_MANAGER", {});
  };
  presumed: PresumedLeader | undefined;
  readonly attached: AttachmentRequest[] = [];
  readonly detached: ServiceId[] = [];
  onAttach: (request: AttachmentRequest) => Attachment = () => {
    throw new SkeinError("NOT_IN_SWARM", {});
  };

  otherEngine: (node: NodeId) => Duplex = () => {
    throw new SkeinError("NO_LEADER", {});
  };

  rows: View | undefined;
  readonly commitListeners = new Set<CommitListener>();

  appliedRows(): View | undefined {
    return this.rows;
  }

  onCommit(listener: CommitListener): () => void {
    this.commitListeners.add(listener);
    return () => this.commitListeners.delete(listener);
  }

  waitUntilSettled(): Promise<void> {
    return Promise.resolve();
  }

  state(): SwarmState {
    return this.swarm;
  }

  async init(request: InitRequest): Promise<NodeId> {
    this.inits.push(request);
    return asId("nodeonenodeonenodeonenode");
  }

  async join(request: JoinRequest): Promise<void> {
    this.joins.push(request);
  }

  /** Restore and reconnect are tested with real nodes, in test/cluster/recovery/backup.test.ts. */
  async restore(): Promise<never> {
    throw new SkeinError("ALREADY_IN_SWARM", {});
  }

  async reconnect(): Promise<never> {
    throw new SkeinError("NOT_IN_SWARM", {});
  }

  async probeManagers(): Promise<never> {
    throw new SkeinError("NOT_MANAGER", {});
  }

  async leave(force: boolean): Promise<void> {
    this.leaves.push(force);
  }

  async unlock(unlockKey: string): Promise<void> {
    this.unlocks.push(unlockKey);
  }

  async waitUntilLockedWith(unlockKey: string): Promise<void> {
    this.revealedKeys.push(unlockKey);
  }

  async access(): Promise<ClusterAccess> {
    return this.route();
  }

  async findAttachment(): Promise<undefined> {
    return undefined;
  }

  async reportContainer(): Promise<void> {}

  keepBlobCopy(source: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    return source;
  }

  usedVolumes = (): readonly UsedVolume[] => [];

  hostPorts(): ReadonlyMap<string, readonly PortConfig[]> {
    return new Map();
  }

  async attach(request: AttachmentRequest): Promise<Attachment> {
    this.attached.push(request);
    return this.onAttach(request);
  }

  async detach(id: ServiceId): Promise<void> {
    this.detached.push(id);
  }

  connectToEngine(node: NodeId): Duplex {
    return this.otherEngine(node);
  }

  /** Tests replace this function to simulate the nodes' channel handlers. */
  openChannel: NodeBackend["openChannel"] = (node) =>
    Promise.reject(new SkeinError("UNAVAILABLE", { reason: `node ${node} is not reachable` }));

  presumedLeader(): PresumedLeader | undefined {
    return this.presumed;
  }
}
