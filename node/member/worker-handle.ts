import type { Socket } from "node:net";
import type * as grpc from "@grpc/grpc-js";
import type { MissingAddress } from "../../model/node/missing-address.ts";
import type { Role } from "../../model/node/node.ts";
import type { NodeId } from "../../model/shared/id.ts";
import type { AssignmentItem, TrustItem } from "../../model/task/assignment.ts";
import type { Worker } from "../../worker/io/worker.ts";
import type { PublicIdentity } from "../state/identity.ts";

/** The callbacks and values that the node provides to its worker. */
interface WorkerContext {
  readonly identity: () => PublicIdentity;
  /** Absent while the local manager is locked. */
  readonly missingAddresses?: () => readonly MissingAddress[];
  /** Addresses of managers to try. */
  readonly managers: () => readonly string[];
  /** The address of the last known leader. A node that has just joined the swarm knows this address from the join. */
  readonly leader: string | undefined;
  /** Called for every connection, because certificates are renewed while the process runs. */
  readonly credentials: () => grpc.ChannelCredentials;
  /** Opens a connection to the manager at this address. The connection carries a node-to-node channel. */
  readonly connectChannel: (address: string) => Socket;
  /** Set while the local manager is waiting for its unlock key. */
  readonly isLocked?: boolean;
  /** Returns the secrets and proxy files that the local manager has for this node. Absent on a worker. */
  readonly readMemoryOnlyItems?: (() => Promise<readonly AssignmentItem[]>) | undefined;
  /** Called with the node's desired role, as assigned by the leader. */
  readonly onDesiredRole: (role: Role) => void;
  /** Called with the root certificates that the leader wants this node to trust. */
  readonly onRoots: (trust: TrustItem) => void;
  /** Called when a manager rejects this node's certificate. */
  readonly onCertificateRejected: () => void;
  readonly onStateDiskHang?: () => void;
}

/** A handle to the running worker. */
export interface WorkerHandle
  extends Pick<
    Worker,
    "leader" | "attachedTask" | "attachmentOf" | "reportContainer" | "hostPorts" | "usedVolumes" | "keepBlobCopy"
  > {
  /** The manager addresses last received from a leader. */
  managers(): readonly string[];
  /** Moves the worker's session to the given leader. Called when this node's Raft instance detects a new leader. */
  switchLeader(leader: string): void;
  /** Stops without affecting containers or their traffic. */
  stop(): Promise<void>;
  /** Stops and removes all of the swarm's containers on this node. Throws if a container cannot be removed. */
  leave(): Promise<void>;
}

export type StartWorker = (context: WorkerContext) => Promise<WorkerHandle>;

/**
 * Runs instead of the worker while a manager is waiting for its unlock key. Keeps container networking and DNS in their
 * last known state.
 */
export interface ContainerNetworkKeeper {
  /** The manager addresses that the worker last stored. */
  readonly managers: readonly string[];
  /** Stops without affecting containers or their traffic. */
  stop(): Promise<void>;
  /** Stops and removes all of the swarm's containers on this node. Throws if a container cannot be removed. */
  leave(): Promise<void>;
}

export type StartContainerNetworkKeeper = (nodeId: NodeId) => Promise<ContainerNetworkKeeper>;
