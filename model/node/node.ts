import type { Instant } from "../../base/clock.ts";
import type { Labels, Meta } from "../cluster/meta.ts";
import type { ProxyHealth } from "../http/node-status.ts";
import type { NodeEncryption } from "../network/encryption.ts";
import type { GenericResource } from "../service/spec.ts";
import type { NodeId } from "../shared/id.ts";
import type { ClockSkew } from "./clock-skew.ts";

export type Role = "worker" | "manager";
export type Availability = "active" | "pause" | "drain";

import type { NodeCondition } from "./condition.ts";
import type { MeshReachability } from "./reachability.ts";

/** A cluster host that runs `skeind` and a Docker Engine. */
export interface Node {
  readonly id: NodeId;
  readonly meta: Meta;
  readonly spec: NodeSpec;
  /** The role in the node's certificate. `spec.Role` is the desired role. */
  readonly role: Role;
  readonly description?: NodeDescription;
  readonly status: NodeStatus;
  /** Present on managers that are Raft members. */
  readonly manager?: ManagerRecord;
  /**
   * The manager's Raft log directory. Present only while the disk with that directory is full. The leader sets and
   * clears this field.
   */
  readonly fullLogDirectory?: string;
  /** Whether the manager is up, but saves no Raft entries. The leader maintains this field. */
  readonly isLogStalled?: boolean;
  /** Whether the log has stalled because the leader cannot reach this manager. */
  readonly isRaftBlocked?: boolean;
  /** Set while the node's clock is wrong. The leader maintains this field. */
  readonly clockSkew?: ClockSkew;
  /** The planner derives this field from the reports of all nodes. Read it with `getConditions`. */
  readonly conditions?: readonly NodeCondition[];
  /** The last few times at which the node was marked down while it was active, oldest first. */
  readonly recentDowns?: readonly Instant[];
  /** The latest evidence that this node fails to start containers that other nodes can start. */
  readonly startFailure?: { readonly at: Instant; readonly error: string };
  /**
   * The node's unique index, starting at 1. It determines the node's /24 mesh subnet: the subnet's address is the mesh
   * pool's address plus index × 256.
   */
  readonly slice: number;
  /** Absent if all of the node's certificates were issued by 0.1. */
  readonly certificate?: CertificateRecord;
  /** The node's underlay address for VXLAN traffic. */
  readonly dataPathAddress: string;
}

export interface ManagerRecord {
  readonly raftId: number;
  readonly address: string;
  /** Set while the member is a Raft learner. The leader maintains this field: see voter.ts. */
  readonly isNonVoter?: true;
}

/** User-configurable node settings, using Docker's field names. */
export interface NodeSpec {
  readonly Name?: string;
  readonly Labels: Labels;
  readonly Role: Role;
  readonly Availability: Availability;
}

/** Node label: `now` makes a drain stop all tasks immediately, regardless of service settings. */
const drainLabel = "skein.drain";

/**
 * Engine label with the node's Skein version. Each node reports this label itself.
 */
export const versionLabel = "skein.version";

/**
 * Engine label with a manager's remote API addresses, such as `tcp://192.0.2.10:2376`. The addresses are in order of
 * preference. The node reports this label itself.
 */
export const apiLabel = "skein.api";

/** Returns whether the node's tasks must stop without waiting for their replacements. */
export function isImmediateDrain({ spec }: Pick<Node, "spec">): boolean {
  return spec.Availability === "drain" && spec.Labels[drainLabel] === "now";
}

/**
 * Returns whether the node is down, or is a manager that is waiting for its unlock key. Such a node neither votes nor
 * renews its certificate.
 */
export function isDownOrLocked({ status }: Pick<Node, "status">): boolean {
  return status.state === "down" || status.state === "disconnected";
}

/** The status message of a node that has announced a restart. The next leader reads it, so it must not change. */
export const restartingMessage = "skeind is restarting";

export interface NodeStatus {
  /**
   * `disconnected` applies only to a manager that is waiting for its unlock key. Its worker component still has a
   * session, so the node keeps its tasks, but it receives no new tasks.
   */
  readonly state: "unknown" | "down" | "ready" | "disconnected";
  readonly message: string;
  /** The source address of the node's session. */
  readonly address: string;
  /** The time when the node was marked down. The timeout for marking its tasks as orphaned starts at this time. */
  readonly downSince?: Instant;
}

/** The details that a node reports about itself. */
export interface NodeDescription {
  readonly hostname: string;
  readonly architecture: string;
  readonly os: string;
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  readonly genericResources?: readonly GenericResource[];
  readonly engineVersion: string;
  readonly engineLabels: Labels;
  readonly plugins: readonly { readonly type: string; readonly name: string }[];
  /** The TCP ports below 30000 that host processes have bound to a wildcard address. */
  readonly listening?: readonly number[];
  /**
   * The host's IPv4 subnets, such as "10.0.5.0/24". Very large subnets are narrowed to the /16 that contains the host's
   * address.
   */
  readonly networks?: readonly string[];
  /** The minimum of the node's interface MTU and its path MTUs to the other nodes. */
  readonly pathMtu?: number;
  /**
   * The host's local IPv4 address. Set if the host is behind 1:1 NAT, in which case none of its interfaces has the data
   * path address.
   */
  readonly localAddress?: string;
  /** The result of the node's reachability probes over the routing mesh. */
  readonly meshReach?: MeshReachability;
  /** The data directories (of the Docker Engine or skeind) whose disk is nearly full. */
  readonly fullDisks?: readonly string[];
  /**
   * The data directories (of the Docker Engine or skeind) whose disk has no free space or inodes. Such a node gets
   * only the tasks that no other node can run.
   */
  readonly exhaustedDisks?: readonly string[];
  /** The data directories whose disk completes no writes. */
  readonly hungDisks?: readonly string[];
  /** The data directories whose file system rejects all writes. */
  readonly readOnlyDisks?: readonly string[];
  /** The operation that hangs in the container runtime, although the engine responds. Empty or absent if none hangs. */
  readonly runtimeHang?: string;
  /** The IDs of the nodes that respond to none of this node's liveness probes. */
  readonly unreachablePeers?: readonly string[];
  /** The IDs of the nodes that respond to only some of this node's liveness probes. */
  readonly lossyPeers?: readonly string[];
  /** Whether the host's available memory is nearly exhausted. */
  readonly isLowOnMemory?: boolean;
  /** The resource settings that the kernel cannot enforce: see unsupported-limits.ts. */
  readonly unsupportedLimits?: readonly string[];
  /** Whether the kernel supports IPv6. */
  readonly hasIpv6?: boolean;
  readonly encryption?: NodeEncryption;
  /** Taken from the node's certificate, and used for the TLS status in `node ls`. */
  readonly tls?: TlsDescription;
  /** The health of the node's HTTP proxy. Empty if the proxy is healthy or not needed. */
  readonly proxy?: ProxyHealth;
}

/** The initial `pathMtu` value. A node reports this value until it has measured a lower MTU. */
export const maxPathMtu = 65_535;

/**
 * `trustRoot` holds the root CA certificates (PEM) that the node trusts. The first root issued the node's certificate.
 */
export interface TlsDescription {
  readonly trustRoot: string;
  /** `issuerSubject` and `issuerPublicKey` are both base64-encoded DER. */
  readonly issuerSubject: string;
  readonly issuerPublicKey: string;
}

/** The managers' record of the last certificate issued to a node. */
export interface CertificateRecord {
  readonly issuedAt: Instant;
  /**
   * Digests of the public keys that the node may use to authenticate. These are the key in the new certificate and the
   * node's previous key.
   */
  readonly keys: readonly string[];
}

export function isOrWillBeManager({ spec, manager }: Node): boolean {
  return spec.Role === "manager" || manager !== undefined;
}

/** Returns `maxPathMtu` for a node that has not measured its path MTU, so that such a node does not lower the MTU. */
export function getPathMtu({ description }: Pick<Node, "description">): number {
  return description?.pathMtu ?? maxPathMtu;
}
