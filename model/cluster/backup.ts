import type { ClusterId } from "../../base/id.ts";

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

/** The response to `POST /skein/v1/restore`. */
export interface RestoreResult {
  readonly NodeID: string;
  readonly Address: string;
  readonly BackupCreatedAt: string;
  readonly Services: number;
  /** The scheduled jobs that are suspended until `skein swarm resume` is run. */
  readonly SuspendedJobs: readonly string[];
  /** Whether restarting the manager requires the unlock key that was current when the backup was taken. */
  readonly Autolock: boolean;
  /** Whether this address belonged to a manager before, in which case the other nodes reconnect to it automatically. */
  readonly IsKnownAddress: boolean;
  readonly OtherNodes: readonly RestoredNode[];
}

export interface RestoredNode {
  readonly ID: string;
  readonly Hostname: string;
  readonly WasManager: boolean;
  /** Whether the restored manager has this node's hostname, and has inherited its labels. */
  readonly IsReplaced: boolean;
}
