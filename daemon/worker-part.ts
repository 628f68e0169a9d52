import type * as grpc from "@grpc/grpc-js";
import type { NodeId } from "../base/id.ts";
import type { Role } from "../model/node/node.ts";
import type { TrustItem } from "../model/task/assignment.ts";
import type { Worker } from "../worker/io/worker.ts";
import type { PublicIdentity } from "./identity.ts";

/** What the worker part needs from the member that it belongs to. */
interface WorkerContext {
  readonly identity: () => PublicIdentity;
  /** Addresses of managers to try. */
  readonly managers: () => readonly string[];
  /** The last known leader, which a node that has just joined knows. */
  readonly leader: string | undefined;
  /** Called for every connection, because certificates are renewed while the process runs. */
  readonly credentials: () => grpc.ChannelCredentials;
  /** Called when the leader wants this node to have that role. */
  readonly onWantedRole: (role: Role) => void;
  /** Called when the leader tells which root certificates this node is to trust. */
  readonly onRoots: (trust: TrustItem) => void;
  /** Called when a manager does not know this node by its certificate. */
  readonly onStranger: () => void;
}

/** The running worker part. */
export interface WorkerPart extends Pick<Worker, "attachedTask" | "attachmentOf" | "reportContainer" | "hostPorts"> {
  /** The managers' addresses as leaders sent them. */
  managers(): readonly string[];
  /** Moves the worker's session to the leader that this node's Raft has announced. */
  reconsider(leader: string): void;
  /** Leaves containers and traffic as they are. */
  stop(): Promise<void>;
  /** Stops and removes all of the swarm's containers on this node. Throws if some cannot be removed. */
  leave(): Promise<void>;
}

export type StartWorker = (context: WorkerContext) => Promise<WorkerPart>;

/** What is left of the worker part on a locked manager: containers, their traffic and names go on as it last knew them. */
export interface KeptContainers {
  /** The managers' addresses as the worker part knew them. */
  readonly managers: readonly string[];
  /** Leaves containers and traffic as they are. */
  stop(): Promise<void>;
  /** Stops and removes all of the swarm's containers on this node. Throws if some cannot be removed. */
  leave(): Promise<void>;
}

export type KeepContainers = (nodeId: NodeId) => Promise<KeptContainers>;
