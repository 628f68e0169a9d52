import type { ClusterId } from "../base/id.ts";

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
  /** The scheduled jobs that do not run until `skein swarm resume`. */
  readonly SuspendedJobs: readonly string[];
  /** Whether the manager needs the unlock key from the time of the backup after a restart. */
  readonly Autolock: boolean;
  /** Whether a manager had this address before, so that the other nodes already try it. */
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
