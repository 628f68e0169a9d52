import type { RepositoryAccess } from "../backup/target.ts";
import type { ClusterId } from "../shared/id.ts";

/** The first line of a decrypted backup. The snapshot of the cluster state follows it. */
export interface BackupHeader {
  readonly format: number;
  readonly clusterId: ClusterId;
  /** The Raft index of the snapshot. */
  readonly index: number;
  /** RFC 3339. */
  readonly createdAt: string;
  readonly skeinVersion: string;
}

export interface StateBackupRequest {
  readonly access: RepositoryAccess;
  /** An ID or its prefix. The default is the newest backup. */
  readonly backupId: string | undefined;
}

/** Returns the encrypted file of a backup of the cluster state in a target. */
export type StateBackupReader = (request: StateBackupRequest, signal: AbortSignal) => Promise<Uint8Array>;

/** The response to `POST /skein/v1/restore` and `POST /skein/v1/rebuild`. */
export interface RestoreResult {
  readonly NodeID: string;
  readonly Address: string;
  readonly BackupCreatedAt: string;
  readonly Services: number;
  /** The number of pushed images in the cluster state. The backup does not contain their layers. */
  readonly PushedImages?: number;
  /** The scheduled jobs that are suspended until `skein swarm resume` is run. */
  readonly SuspendedJobs: readonly string[];
  /** Present if ACME certificate orders are suspended until `skein swarm resume` is run. */
  readonly SuspendedOrders?: true;
  /** Present if scheduled backups and pruning are suspended until `skein swarm resume` is run. */
  readonly SuspendedBackups?: true;
  /** Present if automatic image updates (`skein.follow`) are suspended until `skein swarm resume` is run. */
  readonly SuspendedFollow?: true;
  /** Present if updates of A and AAAA records are suspended until `skein swarm resume` is run. */
  readonly SuspendedDns?: true;
  /** Present if requests to heartbeat URLs are suspended until `skein swarm resume` is run. */
  readonly SuspendedHeartbeats?: true;
  /** Whether restarting the manager requires the unlock key that was current when the backup was taken. */
  readonly Autolock: boolean;
  /**
   * Whether the restored manager has the same address as one of the managers in the backup. If so, the other nodes
   * reconnect automatically.
   */
  readonly IsKnownAddress: boolean;
  readonly OtherNodes: readonly RestoredNode[];
}

export interface RestoredNode {
  readonly ID: string;
  readonly Hostname: string;
  readonly WasManager: boolean;
  /**
   * Whether the restored manager replaces this node. In that case, the manager has this node's hostname and inherits
   * its labels.
   */
  readonly IsReplaced: boolean;
}

export type SuspendedWork = Pick<
  RestoreResult,
  "SuspendedOrders" | "SuspendedBackups" | "SuspendedFollow" | "SuspendedDns" | "SuspendedHeartbeats"
>;
