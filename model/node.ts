import type { Instant } from "../base/clock.ts";
import type { NodeId } from "../base/id.ts";
import type { NodeEncryption } from "./encryption.ts";
import type { Labels, Meta } from "./meta.ts";
import type { GenericResource } from "./service-spec.ts";

export type Role = "worker" | "manager";
export type Availability = "active" | "pause" | "drain";

import type { MeshReach } from "./node-reach.ts";

/** One machine: a `skeind` beside a Docker Engine. */
export interface Node {
  readonly id: NodeId;
  readonly meta: Meta;
  readonly spec: NodeSpec;
  /** The role in the node's certificate; `spec.Role` is the one that the user wants. */
  readonly role: Role;
  readonly description?: NodeDescription;
  readonly status: NodeStatus;
  /** Present on managers that are Raft members. */
  readonly manager?: { readonly raftId: number; readonly address: string };
  /** The directory of this manager's Raft log, while its disk has no space for the log. The leader sets and clears it. */
  readonly fullLogDirectory?: string;
  /**
   * The number of this node's /24 in the mesh pool, which starts at the pool's base plus slice × 256. Unique, from 1.
   */
  readonly slice: number;
  /** Absent if only a former version has issued certificates to the node. */
  readonly certificate?: CertificateRecord;
  /** Underlay address of the data path (VXLAN). */
  readonly dataPathAddress: string;
}

/** The settings that a user makes, with Docker's names. */
export interface NodeSpec {
  readonly Name?: string;
  readonly Labels: Labels;
  readonly Role: Role;
  readonly Availability: Availability;
}

/** Label on a drained node: `now` stops all of its tasks at once, whatever their services ask for. */
export const drainLabel = "skein.drain";

/**
 * Label on a node: how full the engine's disk may be before images are removed that no task needs any more, such as
 * `85%`.
 */
export const imageLimitLabel = "skein.image-limit";

/**
 * The label with a node's version of Skein. Each node adds it to its engine's labels, so that every leader shows it.
 */
export const versionLabel = "skein.version";

/**
 * The label with the addresses on which a manager serves the API to other machines, the best one first, such as
 * `tcp://192.0.2.10:2376`. Each node adds it to its engine's labels.
 */
export const apiLabel = "skein.api";

/** Parses a percentage of the disk; undefined if it is invalid. */
export function shareOf(text: string): number | undefined {
  return /^([1-9]\d?|100)%$/.test(text) ? Number(text.slice(0, -1)) / 100 : undefined;
}

/** Whether the node's tasks have to stop without waiting for their successors. */
export function isDrainedAtOnce({ spec }: Pick<Node, "spec">): boolean {
  return spec.Availability === "drain" && spec.Labels[drainLabel] === "now";
}

/** Whether the node is down, or is a locked manager. Such a node neither votes nor renews its certificate. */
export function isDownOrLocked({ status }: Pick<Node, "status">): boolean {
  return status.state === "down" || status.state === "disconnected";
}

export interface NodeStatus {
  /** `disconnected` is a locked manager whose worker has a session: it keeps its tasks, and gets no new tasks. */
  readonly state: "unknown" | "down" | "ready" | "disconnected";
  readonly message: string;
  /** The address that the node's session comes from. */
  readonly address: string;
  /** When the node was declared down. The time until its tasks are orphaned counts from here. */
  readonly downSince?: Instant;
}

/** What a node says about itself. */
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
  /** TCP ports below 30000 on which processes of the host take connections to any of its addresses. */
  readonly listening?: readonly number[];
  /**
   * IPv4 networks that the machine itself is on, such as "10.0.5.0/24". For a very large one, the /16 around the
   * machine's address.
   */
  readonly networks?: readonly string[];
  /** The smallest MTU of the node's interface and of its paths to other nodes. Former versions do not measure it. */
  readonly pathMtu?: number;
  /** The host's own IPv4 address, if it does not have its data path address, as behind 1:1 NAT. */
  readonly localAddress?: string;
  /** Absent in versions that do not probe. */
  readonly meshReach?: MeshReach;
  /** The engine's folder and skeind's, if their disk is nearly full. */
  readonly fullDisks?: readonly string[];
  /** The engine's directory and skeind's, if their disk has no space or no inodes left. The node takes no new tasks then. */
  readonly exhaustedDisks?: readonly string[];
  /** The resource settings that the kernel cannot enforce: see unsupported-limits.ts. */
  readonly unsupportedLimits?: readonly string[];
  /** Set by versions that can lock a manager's disk. */
  readonly canLock?: boolean;
  /** Whether the kernel has IPv6. Absent in versions whose networks have one subnet. */
  readonly hasIpv6?: boolean;
  /** Set by versions that know local networks, and connect tasks on the engine's networks to overlays and the mesh. */
  readonly hasLocalNetworks?: boolean;
  /** Absent in versions without encrypted networks. */
  readonly encryption?: NodeEncryption;
  /** From the node's certificate, for the TLS status in `node ls`. */
  readonly tls?: TlsDescription;
  /** Whether the node moves to a new root certificate by itself. Former versions do not. */
  readonly followsRoot?: boolean;
}

/** The `pathMtu` of a node that knows of no limit yet. */
export const pathMtuMax = 65_535;

/** Undefined only for a node that is known to run a former version. */
export function pathMtuOf({ description }: Pick<Node, "description">): number | undefined {
  return description === undefined ? pathMtuMax : description.pathMtu;
}

/** `trustRoot` are the root certificates that a node trusts (PEM); the first has issued its own certificate. */
export interface TlsDescription {
  readonly trustRoot: string;
  /** DER in base64, like the key. */
  readonly issuerSubject: string;
  readonly issuerPublicKey: string;
}

/** What managers remember of the last certificate that they issued to a node. */
export interface CertificateRecord {
  readonly issuedAt: Instant;
  /** Digests of the public keys that the node may have: of the new certificate, and of the one that it showed before. */
  readonly keys: readonly string[];
}
