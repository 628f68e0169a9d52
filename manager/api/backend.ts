import type { Duplex } from "node:stream";
import type { Clock, Instant, Random } from "../../base/clock.ts";
import type { BackupHeader, RestoreResult } from "../../model/cluster/backup.ts";
import type { CaConfig, SwarmSpec } from "../../model/cluster/cluster.ts";
import type { Command, CommandResult } from "../../model/cluster/command.ts";
import type { ManagerProbe } from "../../model/cluster/manager-probe.ts";
import type { PreparedCa } from "../../model/cluster/root-ca.ts";
import type { Change, View } from "../../model/cluster/view.ts";
import type { LogSearch } from "../../model/logs/search.ts";
import type { ContainerNetworking } from "../../model/network/container-networking.ts";
import type { ChannelRequest } from "../../model/node/channel.ts";
import type { NodePlacementResult } from "../../model/node/fit.ts";
import type { MissingAddress } from "../../model/node/missing-address.ts";
import type { Availability } from "../../model/node/node.ts";
import type { OutageCause, ServiceOutage } from "../../model/node/outage.ts";
import type { NodeClient } from "../../model/node/query.ts";
import type { Move } from "../../model/service/rebalance.ts";
import type { Service } from "../../model/service/service.ts";
import type { NetworkAttachmentConfig, PortConfig } from "../../model/service/spec.ts";
import type { NodeId, ServiceId, TaskId } from "../../model/shared/id.ts";
import type { LogPosition } from "../../model/shared/log-position.ts";
import type { AttachedTask, StandaloneContainer } from "../../model/task/attached-task.ts";
import type { PortBinding } from "../../model/task/standalone.ts";
import type { Task } from "../../model/task/task.ts";
import type { UsedVolume } from "../../model/volume/used-volume.ts";

/**
 * The interface through which the API accesses the local node, whether it is a manager or a worker. The daemon
 * implements this interface.
 */
export interface NodeBackend {
  state(): SwarmState;
  /** Returns the new node's id. Throws SkeinError: ALREADY_IN_SWARM, BAD_REQUEST. */
  init(request: InitRequest, signal: AbortSignal): Promise<NodeId>;
  join(request: JoinRequest, signal: AbortSignal): Promise<void>;
  /**
   * Restores a swarm from a backup, with this node as the only manager. Throws SkeinError: ALREADY_IN_SWARM,
   * BAD_REQUEST.
   */
  restore(request: RestoreRequest, signal: AbortSignal): Promise<RestoreResult>;
  /** Reconnects this node after its own address or its manager's address has changed. Throws SkeinError. */
  reconnect(request: ReconnectRequest, signal: AbortSignal): Promise<void>;
  /** Checks whether the other managers respond. Needs no leader. Throws SkeinError if this node is no manager. */
  probeManagers(signal: AbortSignal): Promise<ManagerProbe>;
  leave(force: boolean, signal: AbortSignal): Promise<void>;
  /**
   * Unlocks and starts a manager after a restart. Throws SkeinError: NOT_IN_SWARM, CONFLICT if it is not locked,
   * UNAUTHENTICATED if the key is wrong.
   */
  unlock(unlockKey: string, signal: AbortSignal): Promise<void>;
  /**
   * Resolves once this manager's disk is encrypted with `unlockKey`. Pass the swarm's current unlock key. Throws
   * UNAVAILABLE.
   */
  waitUntilLockedWith(unlockKey: string, signal: AbortSignal): Promise<void>;
  /**
   * Resolves once `state` reliably reports this node's role and leader. This usually takes one or two seconds after
   * startup, and never more than five seconds.
   */
  waitUntilSettled(): Promise<void>;
  /**
   * Returns the backend that serves cluster API calls. On the leader, this is the local manager. On a follower, the
   * backend forwards calls to the leader. Throws SkeinError: NOT_MANAGER, LOCKED, WORKER_ONLY or MANAGER_STARTING.
   * Throws NO_LEADER if the wait for a leader times out.
   */
  access(signal: AbortSignal): Promise<ClusterAccess>;
  /**
   * Attaches a local standalone container to swarm networks. Resolves once the engine can connect the container. Throws
   * the leader's NOT_FOUND, FORBIDDEN or BAD_REQUEST error, NO_LEADER, NOT_IN_SWARM, or the signal's reason.
   */
  attach(request: AttachmentRequest, signal: AbortSignal): Promise<Attachment>;
  /**
   * Removes the network attachment of a container that could not be created. Never rejects. If there is no leader, the
   * node retries later.
   */
  detach(id: ServiceId): Promise<void>;
  /**
   * Finds the network attachment of a local container without contacting a manager. The lookup uses the container's ID
   * and its `skein.attachment` label.
   */
  findAttachment(container: StandaloneContainer, signal: AbortSignal): Promise<AttachedTask | undefined>;
  /**
   * Reports the current state of a standalone container, and waits briefly until the leader has committed the report.
   * Does nothing for other containers. Never rejects. If there is no leader, the node reports the state later.
   */
  reportContainer(container: StandaloneContainer): Promise<void>;
  /** Needs no leader. Throws SkeinError if the list is unknown, as on a locked manager. */
  usedVolumes(): readonly UsedVolume[];
  /** The host-mode ports of this node's running containers, by container id. */
  hostPorts(): ReadonlyMap<string, readonly PortConfig[]>;
  /**
   * Connects this manager to another node's engine. Like a socket, the stream emits "connect" on success and "error" on
   * failure. Throws NO_LEADER or NOT_MANAGER.
   */
  connectToEngine(node: NodeId): Duplex;
  /**
   * Like `ManagerBackend.openChannel`, but also works on a follower. It can additionally throw NO_LEADER or
   * NOT_MANAGER.
   */
  openChannel(node: NodeId, request: ChannelRequest, signal: AbortSignal): Promise<Duplex>;
  /**
   * Returns the blob stream unchanged, and also caches the blob in this node's image store for a few minutes if there
   * is space.
   */
  keepBlobCopy(source: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array>;
  /** Returns the local manager if it considers itself the leader, without confirming that with a quorum. */
  presumedLeader(): PresumedLeader | undefined;
  /**
   * Returns the cluster state that this node's manager has applied so far. Returns undefined on workers and outside a
   * swarm.
   */
  appliedRows(): View | undefined;
  /** Returns the state that this node's manager has kept from before an upgrade, if any. */
  readKeptState?(): Promise<KeptState | undefined>;
  /** Calls `listener` after each Raft entry that the local manager applies. Returns an unsubscribe function. */
  onCommit(listener: CommitListener): () => void;
}

export interface AttachmentRequest {
  /** The ID of an existing attachment whose networks are to be replaced. */
  readonly Id?: string;
  /** The container's ID, if it already exists. */
  readonly Container?: string;
  /**
   * The IDs or names of the networks, with the container's aliases on each network. The order matches the order of the
   * container's networks.
   */
  readonly Networks: readonly NetworkAttachmentConfig[];
  readonly Bindings?: readonly PortBinding[];
  /** Whether the container is about to start or remains stopped. See the "attach" command. */
  readonly Phase?: "start" | "stopped";
}

/** A port that is published only on the container's node. */
export interface Attachment {
  readonly id: ServiceId;
  readonly taskId: TaskId;
  /** The network settings that the engine must apply to the container. */
  readonly networking: ContainerNetworking;
}

/**
 * A manager that considers itself the leader, without confirmation from a quorum. Its state may be stale, because
 * another leader may have been elected.
 */
export interface PresumedLeader {
  readonly manager: ManagerBackend;
  /**
   * Asks a quorum to confirm that this manager has been the leader ever since this object was created. If the quorum
   * confirms this, all reads made through this object were up to date.
   */
  confirm(signal: AbortSignal): Promise<boolean>;
}

export type ClusterAccess =
  | { readonly kind: "leader"; readonly manager: ManagerBackend }
  | {
      readonly kind: "follower";
      forward: Forward;
      /**
       * Returns the local state once it includes everything committed before the call. Returns undefined if the call
       * must be forwarded to the leader instead. That happens if the request for the read index fails, or
       * if this follower is far behind.
       */
      rows(signal: AbortSignal): Promise<ReadBackend | undefined>;
    };

/**
 * Forwards a request to the leader, waiting for an election if necessary. Throws SkeinError: NO_LEADER if the request
 * had no effect, or OUTCOME_UNKNOWN.
 */
type Forward = (request: ForwardedRequest, signal: AbortSignal) => Promise<ForwardedResponse>;

/** An HTTP request that a follower forwards to the leader. */
export interface ForwardedRequest {
  readonly method: string;
  /** The path as the client sent it, including the version prefix and query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}
export interface ForwardedResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: AsyncIterable<Uint8Array>;
}

export interface KeptState {
  readonly view: View;
  readonly lastEntry: { readonly term: number; readonly index: number };
  readonly keptAt: Instant;
  /** The time of the last change. A manager that was upgraded after the migration kept its state much later. */
  readonly writtenAt: Instant;
}

export interface SwarmState {
  readonly local: "inactive" | "pending" | "active" | "error" | "locked";
  readonly role?: "worker" | "manager";
  readonly error?: string;
  readonly nodeId?: NodeId;
  readonly nodeAddress?: string;
  /** Whether this node is one of the swarm's managers. This is true even while there is no leader. */
  readonly controlAvailable: boolean;
  /** Whether this node is a manager with a known leader. */
  readonly hasLeader: boolean;
  /** Whether this node is a manager that has no disk space for the Raft log. If so, `appliedRows` is out of date. */
  readonly isDiskFull?: boolean;
  /** The last entry of this manager's Raft log. */
  readonly lastLogEntry?: { readonly term: number; readonly index: number };
  /** A message that names the managers whose disks are known to be too full for the Raft log. */
  readonly fullDisks?: string | undefined;
  readonly remoteManagers: readonly { readonly nodeId: string; readonly address: string }[];
  readonly clusterId?: string;
}

export interface InitRequest {
  readonly listenAddress: string;
  readonly advertiseAddress: string;
  readonly dataPathAddress: string;
  readonly dataPathPort: number;
  readonly defaultAddressPool: readonly string[];
  readonly subnetSize: number;
  readonly forceNewCluster: boolean;
  readonly availability: Availability;
  readonly spec: SwarmSpec;
  /**
   * The settings that the client set explicitly. This field is used only with `forceNewCluster`, where all other swarm
   * settings keep their current values.
   */
  readonly explicit?: Partial<
    Pick<InitRequest, "availability" | "dataPathPort" | "defaultAddressPool" | "subnetSize">
  > & {
    readonly autolock?: boolean;
    /** The JSON of the spec. */
    readonly spec: unknown;
  };
}
export interface JoinRequest {
  readonly listenAddress: string;
  readonly advertiseAddress: string;
  readonly dataPathAddress: string;
  readonly remoteAddresses: readonly string[];
  readonly token: string;
  readonly availability: Availability;
  /** Set to join as a manager without a vote. */
  readonly noVote?: true;
}

export interface RestoreRequest extends Omit<JoinRequest, "remoteAddresses" | "token"> {
  readonly header: BackupHeader;
  /** See `Cluster.rebuild`. */
  readonly isRebuild?: boolean;
  readonly snapshot: AsyncIterable<Uint8Array>;
}

/** Read-only access to the cluster state. Both the leader and followers provide it. */
export interface ReadBackend {
  /**
   * Returns the committed cluster state. Reads are linearizable, because leadership is confirmed with a quorum before
   * any response is sent.
   */
  view(): View;
  /** Returns the leader's time, so that all managers give the same response. */
  now(): Instant;
  managerStates(): ReadonlyMap<NodeId, { readonly leader: boolean; readonly reachable: boolean }>;
  /** Whether the task matches its service's current spec, so that a rolling update would not replace it. */
  isUpToDate(task: Task): boolean;
  /**
   * Whether the service's last update was a no-op. On a follower, this throws NO_LEADER if the answer is available only
   * on the leader.
   */
  wasLastUpdateNoOp(service: Service): boolean;
}

/** The API's interface to the leader. */
export interface ManagerBackend extends ReadBackend {
  readonly random: Random;
  /**
   * Returns the object that `create` built for this leader's term, and builds it on first use. A feature keeps its
   * in-memory state in such a component. Components see the whole cluster, so routes must check the caller's access.
   */
  getComponent<Component>(create: (port: ComponentPort) => Component): Component;
  /** Resolves when committed. Throws SkeinError. */
  submit(command: Command, signal: AbortSignal): Promise<CommandResult>;
  /**
   * Records that a service update changed nothing. This information is lost when the leader changes. The loss is
   * harmless, because a client needs the information only immediately after its update.
   */
  recordNoOpUpdate(service: Service): void;
  /** Returns the task moves that would spread the service evenly across the nodes. */
  moves(id: ServiceId): readonly Move[];
  /**
   * Reports for each node whether it could run the service's next task. Gives the reason for each node that could not.
   */
  explain(service: Service, options?: ExplainOptions): readonly NodePlacementResult[];
  /** Predicts what would happen to each service's tasks on the node if the node failed. */
  outage(node: NodeId, cause: OutageCause): readonly ServiceOutage[];
  /** Returns a client for sending queries to the node, or undefined while the node has no session. */
  queryClientOf(node: NodeId): NodeClient | undefined;
  /** Whether a node's address accepts a TCP connection. */
  probePort(address: string, port: number): Promise<boolean>;
  /** Opens a byte stream to a channel handler on the node. The signal also destroys the stream. Throws UNAVAILABLE. */
  openChannel(node: NodeId, request: ChannelRequest, signal: AbortSignal): Promise<Duplex>;
  /** Generates a join token for this cluster's root CA. */
  mintToken(): string;
  /**
   * Validates new CA settings and creates the root certificate that they require, if any. Throws SkeinError INVALID.
   */
  prepareCa(config: CaConfig): Promise<PreparedCa>;
  /** Generates an autolock unlock key. */
  mintUnlockKey(): string;
  /**
   * Streams the log lines of the requested tasks. The stream ends when every task's log has ended, but stays open if
   * the client is following a service. Problems are reported as `warning` records if `follow` is set, and as `error`
   * records otherwise.
   */
  logs(request: LogsRequest, signal: AbortSignal): AsyncIterable<readonly LogRecord[]>;
  /**
   * Streams all changes committed from now on, each with the previous version of the object. Fails if the reader is too
   * slow.
   */
  watch(signal: AbortSignal): AsyncIterable<CommittedChange>;
  /** Returns recent past events in Docker's format, oldest first. */
  latestEvents(): readonly SwarmEvent[];
  /** Returns a snapshot of the whole cluster state, including its keys, in the store's snapshot format. */
  snapshot(): { readonly index: number; readonly chunks: Iterable<Uint8Array> };
}

export interface ComponentPort extends Pick<ManagerBackend, "view" | "submit" | "queryClientOf"> {
  readonly clock: Clock;
  /** Aborts when leadership is lost. */
  readonly signal: AbortSignal;
}

export interface LogsRequest {
  readonly target:
    | { readonly kind: "service"; readonly id: ServiceId }
    | { readonly kind: "task"; readonly id: TaskId }
    /** `id` is the stack's name. By default, all services of the stack are included. */
    | { readonly kind: "stack"; readonly id: string; readonly serviceNames?: readonly string[] };
  readonly follow: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  /** The number of lines per task, or "all". */
  readonly tail: string;
  /** A Unix timestamp in seconds, including the fractional part, or "". */
  readonly since: string;
  /** A timestamp in the same format as `since`. Lines after this time are omitted. Never set together with `follow`. */
  readonly until?: string;
  readonly resume?: LogResume;
  /** Selects lines before `tail` is applied. */
  readonly search?: LogSearch;
  /** Without `follow`, sorts the lines of all tasks by time. By default, lines are sent as they arrive. */
  readonly isMerged?: boolean;
  /** Without `follow`, the removed tasks whose logs are read too. The caller must have authorized them. */
  readonly archived?: readonly LogTask[];
}

export interface LogTask {
  readonly id: TaskId;
  readonly serviceId: ServiceId;
  readonly nodeId: NodeId;
  /** The timestamp of the first line, if it is known. */
  readonly from?: string;
}

/** The client's position in the logs that it is following. Used to resume the stream after a leader change. */
export interface LogResume {
  readonly startedAt: Instant;
  /** False in the client's first request. */
  readonly isReconnect: boolean;
  readonly positions: ReadonlyMap<TaskId, LogPosition>;
  /** Tasks whose logs the client has received completely. */
  readonly finished: ReadonlySet<TaskId>;
}

export interface LogOrigin {
  readonly nodeId: NodeId;
  readonly serviceId: ServiceId;
  readonly taskId: TaskId;
}

export type LogRecord =
  | (LogOrigin & {
      readonly kind: "line";
      readonly stream: "stdout" | "stderr";
      /** The engine's timestamp, in RFC 3339 with nanoseconds. */
      readonly timestamp: string;
      /** The line without its timestamp, including the newline. */
      readonly text: Uint8Array;
      /** The task's name, such as "web.1". Docker's routes do not send it. */
      readonly name?: string;
    })
  /** The docker CLI exits when it receives an error, but continues after a warning. */
  | { readonly kind: "error"; readonly message: string }
  | (LogOrigin & {
      readonly kind: "warning";
      readonly at: Instant;
      readonly message: string;
      /** Set if this record resolves the previous warning for the same node. */
      readonly isResumed?: boolean;
    })
  /**
   * Signals that the task's log is complete, or that the task no longer exists. The leader sends this record to the
   * manager that serves the client.
   */
  | { readonly kind: "finished" | "removed"; readonly taskId: TaskId }
  | { readonly kind: "heartbeat" };

export interface CommittedChange {
  readonly change: Change;
  readonly before?: NonNullable<Change["row"]>;
  /** The user who requested the change. Undefined for automatic changes by managers or nodes. */
  readonly by?: string;
  /** The timestamp of the Raft entry. */
  readonly at: number;
}

export type CommitListener = (changes: readonly CommittedChange[]) => void;

/** A swarm event in Docker's API format. */
export interface SwarmEvent {
  /** "swarm" and "grant" are Skein extensions. */
  readonly Type: "node" | "service" | "network" | "secret" | "config" | "swarm" | "grant";
  readonly Action: "create" | "update" | "remove";
  readonly Actor: { readonly ID: string; readonly Attributes: Readonly<Record<string, string>> };
  readonly scope: "swarm";
  readonly time: number;
  readonly timeNano: number;
}

export interface ExplainOptions {
  /** If true, assume that every node has the service's volume data. */
  readonly ignoresVolumes?: boolean;
}

export interface ReconnectRequest {
  /** The new address of a manager, or empty. */
  readonly remoteAddress: string;
  /** This node's new IP addresses or interface names, by flag. */
  readonly ownAddresses: Readonly<Partial<Record<MissingAddress["flag"], string>>>;
}
