import type { Duplex } from "node:stream";
import type { Instant } from "../../base/clock.ts";
import type { NodeId, ServiceId, TaskId } from "../../base/id.ts";
import type { LogPosition } from "../../base/log-position.ts";
import type { BackupHeader, RestoreResult } from "../../model/cluster/backup.ts";
import type { CaConfig, SwarmSpec } from "../../model/cluster/cluster.ts";
import type { Command, CommandResult } from "../../model/cluster/command.ts";
import type { PreparedCa } from "../../model/cluster/root-ca.ts";
import type { Change, View } from "../../model/cluster/view.ts";
import type { ContainerNetworking } from "../../model/network/container-networking.ts";
import type { Availability } from "../../model/node/node.ts";
import type { NodeVerdict } from "../../model/node/node-verdict.ts";
import type { OutageCause, ServiceOutage } from "../../model/node/outage.ts";
import type { Move } from "../../model/service/rebalance.ts";
import type { Service } from "../../model/service/service.ts";
import type { NetworkAttachmentConfig, PortConfig } from "../../model/service/spec.ts";
import type { AttachedTask, StandaloneContainer } from "../../model/task/attached-task.ts";
import type { PortBinding } from "../../model/task/standalone.ts";
import type { Task } from "../../model/task/task.ts";
import type { UsagePort } from "./usage-port.ts";

/** This node's part in a swarm, whatever its role. The daemon implements it. */
export interface NodePort {
  state(): SwarmState;
  /** Returns the new node's id. Throws SkeinError: ALREADY_IN_SWARM, BAD_REQUEST. */
  init(request: InitRequest, signal: AbortSignal): Promise<NodeId>;
  join(request: JoinRequest, signal: AbortSignal): Promise<void>;
  /** Makes this node the only manager of the swarm in a backup. Throws SkeinError: ALREADY_IN_SWARM, BAD_REQUEST. */
  restore(request: RestoreRequest, signal: AbortSignal): Promise<RestoreResult>;
  /** Connects this node to a manager of its swarm at a new address. Throws SkeinError. */
  reconnect(address: string, signal: AbortSignal): Promise<void>;
  leave(force: boolean, signal: AbortSignal): Promise<void>;
  /**
   * Starts a manager that is locked after a restart. Throws SkeinError: NOT_IN_SWARM, CONFLICT if it is not locked,
   * UNAUTHENTICATED if the key does not fit.
   */
  unlock(unlockKey: string, signal: AbortSignal): Promise<void>;
  /** Resolves when this manager's disk is locked with that key, which the swarm has now. Throws UNAVAILABLE. */
  lockedWith(unlockKey: string, signal: AbortSignal): Promise<void>;
  /**
   * Resolves when `state` can tell what this node is and whether it has a leader: a second or two after the start, and
   * at most five.
   */
  settled(): Promise<void>;
  /**
   * Where cluster calls go. Throws SkeinError: NOT_MANAGER, LOCKED, WORKER_ONLY, MANAGER_STARTING, NO_LEADER (after waiting for
   * one).
   */
  access(signal: AbortSignal): Promise<ClusterAccess>;
  /**
   * Attaches a container that a user starts on this node to networks of the swarm. Resolves once the engine can connect
   * the container. Throws SkeinError: NOT_FOUND, FORBIDDEN or BAD_REQUEST as the leader says, NO_LEADER, NOT_IN_SWARM;
   * or the signal's reason.
   */
  attach(request: AttachmentRequest, signal: AbortSignal): Promise<Attachment>;
  /**
   * Removes an attachment whose container was not created. Never rejects: without a leader, the node does it later by
   * itself.
   */
  detach(id: ServiceId): Promise<void>;
  /** The attachment of a container of this node, by the container's id and its label `skein.attachment`. Asks no manager. */
  attachmentOf(container: StandaloneContainer, signal: AbortSignal): Promise<AttachedTask | undefined>;
  /**
   * Reports the current state of a standalone container, and waits briefly until the leader has committed the report. Does nothing for other
   * containers. Never rejects: without a leader, the node reports the state later.
   */
  reportContainer(container: StandaloneContainer): Promise<void>;
  /** The host-mode ports of this node's running containers, by container id. */
  hostPorts(): ReadonlyMap<string, readonly PortConfig[]>;
  /**
   * Connects this manager to another node's engine. Like a socket, the stream emits "connect" when the engine is
   * reached, or an error that says why not. Throws NO_LEADER or NOT_MANAGER.
   */
  engineOf(node: NodeId): Duplex;
  /** The leader, if this node's manager believes that it leads itself; no other manager was asked. */
  presumedLeader(): PresumedLeader | undefined;
  /** The rows that this node's manager has applied so far. Undefined on workers, and outside of a swarm. */
  appliedRows(): View | undefined;
  /** Calls `listener` after each entry that this node's manager has applied. Returns a function that removes it. */
  onCommit(listener: CommitListener): () => void;
}

export interface AttachmentRequest {
  /** An attachment that is to have these networks instead of its present ones. */
  readonly Id?: string;
  /** The id of the container, if it exists already. */
  readonly Container?: string;
  /** By id or name, in the container's order, with the container's aliases on each network. */
  readonly Networks: readonly NetworkAttachmentConfig[];
  /** For leaders of older versions, which ignore `Bindings`. */
  readonly Ports: readonly AttachedPort[];
  readonly Bindings?: readonly PortBinding[];
  /** See the command "attach". */
  readonly Phase?: "start" | "stopped";
}

/** A port that is published only on the container's node. */
export interface AttachedPort {
  readonly Protocol: PortConfig["Protocol"];
  readonly TargetPort: number;
  /** 0 lets the managers choose. */
  readonly PublishedPort: number;
}

export interface Attachment {
  readonly id: ServiceId;
  readonly taskId: TaskId;
  /** How the engine must connect the container. */
  readonly networking: ContainerNetworking;
}

/** A leader whose rows may be out of date, because another leader may have been elected meanwhile. */
export interface PresumedLeader {
  readonly manager: ManagerPort;
  /**
   * Asks a quorum whether this manager has led all the time since it was returned. If so, what was read from it was up
   * to date.
   */
  confirm(signal: AbortSignal): Promise<boolean>;
}

export type ClusterAccess =
  | { readonly kind: "leader"; readonly manager: ManagerPort }
  | {
      readonly kind: "follower";
      forward: Forward;
      /**
       * This manager's own rows, once they have everything that was committed before the call. Undefined when the call
       * must be forwarded instead: the leader is older and cannot tell, or these rows are far behind.
       */
      rows(signal: AbortSignal): Promise<ReadPort | undefined>;
    };

/**
 * Hands a request to the leader, and waits for a leader if need be. Throws SkeinError: NO_LEADER when nothing was done,
 * OUTCOME_UNKNOWN.
 */
type Forward = (request: HandedRequest, signal: AbortSignal) => Promise<HandedResponse>;

/** An HTTP request that a follower hands to the leader, and the answer to it. */
export interface HandedRequest {
  readonly method: string;
  /** With version prefix and query, as the client sent it. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}
export interface HandedResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: AsyncIterable<Uint8Array>;
}

export interface SwarmState {
  readonly local: "inactive" | "pending" | "active" | "error" | "locked";
  readonly role?: "worker" | "manager";
  readonly error?: string;
  readonly nodeId?: NodeId;
  readonly nodeAddress?: string;
  /** Whether this node is one of the swarm's managers, even if they have no leader. */
  readonly controlAvailable: boolean;
  /** Whether this node is a manager that knows who leads. */
  readonly hasLeader: boolean;
  /** Whether this node is a manager without space for the Raft log, so that `appliedRows` are out of date. */
  readonly isDiskFull?: boolean;
  /** Names the managers without space for the Raft log, as far as this manager knows them. */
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
  /** With `forceNewCluster`: the settings that the client has named, without defaults. The swarm keeps all other settings. */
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
}

export interface RestoreRequest extends Omit<JoinRequest, "remoteAddresses" | "token"> {
  readonly header: BackupHeader;
  readonly snapshot: AsyncIterable<Uint8Array>;
}

/** All that an answer needs which follows from rows. Followers have it, too. */
export interface ReadPort {
  /**
   * The committed rows. Reads are linearizable: a quorum has confirmed that the leader leads, or does so before
   * anything is answered.
   */
  view(): View;
  /** The leader's time, so that all managers give the same answer. */
  now(): Instant;
  managerStates(): ReadonlyMap<NodeId, { readonly leader: boolean; readonly reachable: boolean }>;
  /** Whether the task is as its service's current spec asks, so that a rolling update would leave it alone. */
  isUpToDate(task: Task): boolean;
  /**
   * Whether the last update asked for the spec that the service had already. A follower throws NO_LEADER if only the
   * leader can tell.
   */
  wasAskedAgain(service: Service): boolean;
}

/** The leader, as the API sees it. */
export interface ManagerPort extends ReadPort {
  readonly usage: UsagePort;
  /** Resolves when committed. Throws SkeinError. */
  submit(command: Command, signal: AbortSignal): Promise<CommandResult>;
  /**
   * Called after an update that changed nothing. It is forgotten when the leader changes, which does no harm: tools look
   * right after their update.
   */
  noteAskedAgain(service: Service): void;
  /** The moves that would spread a service's tasks evenly. */
  moves(id: ServiceId): readonly Move[];
  /** For every node, whether it could take the service's next task, and why not. */
  explain(service: Service): readonly NodeVerdict[];
  /** For every service with tasks on the node, what would become of them if it failed. */
  outage(node: NodeId, cause: OutageCause): readonly ServiceOutage[];
  /** Undefined while the node has no session. */
  questionsOf(node: NodeId): NodeQuestions | undefined;
  /** A new join token for this cluster's root. */
  mintToken(): string;
  /**
   * Makes the root certificate that a change of the CA's settings asks for, if any, and checks these settings. Throws
   * SkeinError INVALID.
   */
  prepareCa(config: CaConfig): Promise<PreparedCa>;
  /** A new key for managers that are locked after a restart. */
  mintUnlockKey(): string;
  /**
   * The log lines of these tasks as they arrive. Ends when all logs have ended; with `follow`, a service's never.
   * Problems are reported as `error` records, or with `follow` as `warning` records.
   */
  logs(request: LogsRequest, signal: AbortSignal): AsyncIterable<LogRecord>;
  /** Committed changes from now on, each with the row before it. Ends with an error when the reader is too slow. */
  watch(signal: AbortSignal): AsyncIterable<CommittedChange>;
  /** The newest events from before, as clients see them, in their order. */
  latestEvents(): readonly SwarmEvent[];
  /** The whole cluster state at this moment, keys included, in the store's snapshot format. */
  snapshot(): { readonly index: number; readonly chunks: Iterable<Uint8Array> };
}

export interface LogsRequest {
  readonly target:
    | { readonly kind: "service"; readonly id: ServiceId }
    | { readonly kind: "task"; readonly id: TaskId };
  readonly follow: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  /** "all" or a number, per task. */
  readonly tail: string;
  /** Unix seconds with fraction, or "". */
  readonly since: string;
  readonly resume?: LogResume;
}

/** The progress of a client that follows logs. */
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
      /** RFC 3339 with nine digits, as the engine gave it. */
      readonly timestamp: string;
      /** Without timestamp, with its newline. */
      readonly text: Uint8Array;
    })
  /** The docker CLI exits on an error, and continues after a warning. */
  | { readonly kind: "error"; readonly message: string }
  | (LogOrigin & {
      readonly kind: "warning";
      readonly at: Instant;
      readonly message: string;
      /** Set if this ends the previous warning with the same node. */
      readonly isResumed?: boolean;
    })
  /** For the manager that resumes the stream: the task's log is complete, or the task no longer exists. */
  | { readonly kind: "finished" | "removed"; readonly taskId: TaskId }
  | { readonly kind: "heartbeat" };

export interface CommittedChange {
  readonly change: Change;
  readonly before?: NonNullable<Change["row"]>;
  /** Who asked for it; absent if managers or nodes did it by themselves. */
  readonly by?: string;
  /** The time of the Raft entry. */
  readonly at: number;
}

export type CommitListener = (changes: readonly CommittedChange[]) => void;

/** An event as Docker's clients read it. */
export interface SwarmEvent {
  /** Docker has no events of the last two. */
  readonly Type: "node" | "service" | "network" | "secret" | "config" | "swarm" | "grant";
  readonly Action: "create" | "update" | "remove";
  readonly Actor: { readonly ID: string; readonly Attributes: Readonly<Record<string, string>> };
  readonly scope: "swarm";
  readonly time: number;
  readonly timeNano: number;
}

/** The leader's questions to one node: see manager/io/questions.ts. */
export interface NodeQuestions {
  knows(topic: string): boolean;
  ask(topic: string, body: unknown, signal: AbortSignal): Promise<unknown>;
}
