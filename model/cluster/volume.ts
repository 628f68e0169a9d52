import type { Instant } from "../../base/clock.ts";
import { omit } from "../../base/collections.ts";
import type { NodeId } from "../../base/id.ts";
import type { Node } from "../node/node.ts";
import type { Meta } from "./meta.ts";

/**
 * One node's copy of a named volume. See docs/guides/volumes.md for how these copies determine where tasks are placed.
 */
export interface Volume extends ReportedVolume {
  /** See `volumeId`. */
  readonly id: string;
  readonly meta: Meta;
  /**
   * The node that has this copy. The volume record is kept after the node is removed. Without the record, a task could
   * be placed on another node and start with an empty volume.
   */
  readonly nodeId: NodeId;
  readonly hostname: string;
  /**
   * Identifies the Docker data directory that contained the copy when it was last reported. Absent if the node has
   * never reported volumes.
   */
  readonly storeId?: string;
  /** The node ids that the same host had before it left the swarm and rejoined, newest first. */
  readonly formerNodeIds?: readonly NodeId[];
  /** True if a user has marked this copy as abandoned. The scheduler ignores such a copy. */
  readonly isStale?: boolean;
  /**
   * True if a user has selected this copy for future tasks. The copy may be empty or may not exist yet. Cleared when a
   * task uses the copy.
   */
  readonly isChosen?: boolean;
  /**
   * Set together with `isStale` if a move or a restore has replaced this copy, or if a move has not completed it yet.
   * No task that mounts the volume is placed on the copy's node.
   */
  readonly supersededAt?: Instant;
  /** The ID of the move that is copying to this node. The row exists even if the node does not have the volume yet. */
  readonly reservedBy?: string;
  /** Set on the copy that a move has left behind, which is deleted at this time. */
  readonly expiresAt?: Instant;
  /** Describes the files that a move has left behind. A copy that has changed since the move is never deleted. */
  readonly fingerprint?: string;
}

const abandonmentFields = ["isStale", "supersededAt", "reservedBy", "expiresAt", "fingerprint"] as const;

/** Returns the copy as an ordinary copy, which tasks may mount and which is never deleted. */
export function withoutAbandonment(copy: Volume): Volume {
  return omit(copy, abandonmentFields);
}

/** Returns the fields that keep tasks away from the copy. A reservation is omitted, because it refers to a node ID. */
export function getAbandonment({ isStale, supersededAt, expiresAt, fingerprint }: Volume): Partial<Volume> {
  return {
    ...(isStale === true && { isStale }),
    ...(supersededAt !== undefined && { supersededAt }),
    ...(expiresAt !== undefined && fingerprint !== undefined && { expiresAt, fingerprint }),
  };
}

export interface ReportedVolume {
  readonly name: string;
  readonly content: VolumeContent;
  /** The volume's stack label. */
  readonly stack?: string;
}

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
}

/** Records that a node has reported its volumes. */
export interface VolumeReport extends Omit<VolumeInventory, "volumes"> {
  readonly id: NodeId;
  readonly meta: Meta;
}

/** Limits the number of reported volumes so that a node's first report fits in one Raft entry. */
export const maxVolumesPerNode = 5_000;

/**
 * The engine label that contains the `storeId`. Each node that reports volumes adds this label to its node description.
 */
export const volumeStoreLabel = "skein.volume-store";

/** Returns undefined if the node runs an older version that does not report volumes. */
export function getVolumeStoreId(node: Node | undefined): string | undefined {
  return node?.description?.engineLabels?.[volumeStoreLabel];
}

export function volumeId(nodeId: NodeId, name: string): string {
  return `${nodeId}/${name}`;
}

/** Engines name anonymous volumes with 64 hexadecimal digits. Nodes do not report anonymous volumes. */
export function isAnonymousName(name: string): boolean {
  return /^[0-9a-f]{64}$/.test(name);
}

/** Returns whether the copy may hold node-local data that has not been abandoned. */
export function holdsData({ content, isStale, isChosen }: Volume): boolean {
  return isStale !== true && (content === "data" || content === "mounted" || isChosen === true);
}

/** An entry in a node's reply about volume disk usage. */
export interface VolumeUsage {
  readonly name: string;
  /** Absent if the node could not measure the volume in time. */
  readonly bytes?: number;
  /** The names of the containers that mount the volume, if requested. */
  readonly containers?: readonly string[];
}
