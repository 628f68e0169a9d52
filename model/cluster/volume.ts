import type { Instant } from "../../base/clock.ts";
import type { Node } from "../node/node.ts";
import type { NodeId } from "../shared/id.ts";
import type { CopyState } from "../volume/copy-state.ts";
import type { VolumeMark } from "../volume/mark.ts";
import type { VolumeIds } from "../volume/volume-ids.ts";
import type { Meta } from "./meta.ts";

/**
 * One node's copy of a named volume. Change it only with `applyCopyEvent`.
 */
export interface Volume extends ReportedVolume {
  /** See `volumeId`. */
  readonly id: string;
  readonly meta: Meta;
  /**
   * The node that stores this copy of the volume. The record is kept after the node is removed, because otherwise a
   * task could be placed on another node and start with an empty volume.
   */
  readonly nodeId: NodeId;
  readonly hostname: string;
  /**
   * Identifies the Docker data directory that contained the volume when the node last reported it. Absent if the node
   * has never reported volumes.
   */
  readonly storeId?: string;
  /** The node ids that the same host had before it left the swarm and rejoined, newest first. */
  readonly formerNodeIds?: readonly NodeId[];
  readonly state: CopyState;
  /** The time when a move, a restore or a user last selected or abandoned this copy. The later decision wins. */
  readonly decidedAt?: Instant;
  /** Set if a move, a restore, an import or a failover has written the data, so that the copy did not start empty. */
  readonly isInstalled?: true;
  /** The store IDs of the copies whose place this copy took. A failed node cannot mark its own copy as superseded. */
  readonly replaces?: readonly string[];
  /** Set when a user removes a stack's service, until a new service has taken over the data or replaced it. */
  readonly formerMount?: FormerMount;
}

/** A data mount of a removed service. */
export interface FormerMount {
  readonly stack: string;
  readonly service: string;
  /** See `getImageName`. */
  readonly image: string;
  /** As messages show it. */
  readonly source: string;
  readonly target: string;
  readonly removedAt: Instant;
}

export interface ReportedVolume extends VolumeIds {
  readonly name: string;
  readonly content: VolumeContent;
  /** The volume's stack label. */
  readonly stack?: string;
  readonly mark?: VolumeMark;
  /** True if the volume is on a disk of its own, and that disk is not mounted. */
  readonly isUnmounted?: boolean;
  /** True for a host path that is a regular file. */
  readonly isFile?: boolean;
  /** True for a temporary volume of a move or a restore. */
  readonly isStaging?: boolean;
}

export type VolumeMetadata = Pick<ReportedVolume, "mark" | keyof VolumeIds>;
export type VolumeIdentity = Pick<ReportedVolume, "name" | keyof VolumeIds>;

/**
 * `mounted`: the volume has no files yet, but a running container may write to it at any time. `remote`: the data is
 * stored by a plugin or a file server.
 */
export type VolumeContent = "data" | "mounted" | "empty" | "remote";

/** The named volumes of one Docker Engine. */
export interface VolumeInventory {
  /**
   * Identifies the Docker Engine's data directory. The id stays the same when the node leaves the swarm, but is
   * different on a new disk or another host.
   */
  readonly storeId: string;
  readonly volumes: readonly ReportedVolume[];
  /** True if the list is incomplete because the engine has more than `maxVolumesPerNode` named volumes. */
  readonly isPartial?: boolean;
  /** The staging volumes of moves and restores. The leader records only leftovers. */
  readonly staging?: readonly ReportedVolume[];
  /** True if the node reports host paths, and can search for them. */
  readonly hasHostPaths?: boolean;
  /** The IDs of the standbys that have files on the node. */
  readonly standbyIds?: readonly string[];
  /** Set by the leader on an empty inventory that takes the place of a report that did not arrive in time. */
  readonly isOverdue?: boolean;
}

/** Records that a node has reported its volumes. */
export interface VolumeReport extends Omit<VolumeInventory, "volumes" | "staging"> {
  readonly id: NodeId;
  readonly meta: Meta;
  /** True if the cluster state was restored or recovered with `--force-new-cluster`, and the node has not reported since then. */
  readonly isFromBackup?: boolean;
  /** The node's hostname at the time of its first report. A node can change its hostname, but not this field. */
  readonly firstHostname?: string;
  /** The volumes that contain restore points. */
  readonly historyVolumes?: readonly string[];
}

/** Limits the number of reported volumes so that a node's first report fits in one Raft entry. */
export const maxVolumesPerNode = 5_000;

/**
 * The engine label that contains the `storeId`. A node that reports volumes sends this label to the managers with its
 * node description.
 */
export const volumeStoreLabel = "skein.volume-store";

export function volumeId(nodeId: NodeId, name: string): string {
  return `${nodeId}/${name}`;
}

/** Engines name anonymous volumes with 64 hexadecimal digits. Nodes report only those that a replica has adopted. */
export function isAnonymousVolumeName(name: string): boolean {
  return /^[0-9a-f]{64}$/.test(name);
}

export interface UsageRequest {
  readonly names: readonly string[];
  readonly withContainers: boolean;
}

/** An entry in a node's reply about volume disk usage. */
export interface VolumeUsage {
  readonly name: string;
  /** Absent if the node could not measure the volume in time. */
  readonly bytes?: number;
  /** The names of the containers that mount the volume, if requested. */
  readonly containers?: readonly string[];
}

/** Returns undefined if the node has never reported its volumes. */
export function getVolumeStoreId(node: Node | undefined): string | undefined {
  return node?.description?.engineLabels?.[volumeStoreLabel];
}
