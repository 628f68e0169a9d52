import type { NodeId, ServiceId } from "../shared/id.ts";
import type { StorageByNode } from "./directory.ts";
import type { JobReport, Snapshot } from "./job.ts";
import type { StoredBackup } from "./stored-backup.ts";
import type { BackupTarget } from "./target.ts";

export type BackupCommand =
  | {
      readonly kind: "addBackupTarget";
      readonly id: string;
      readonly target: TargetSettings;
      readonly nodes?: StorageByNode;
    }
  /** Fails if the backup target has changed since the client read `version`. */
  | {
      readonly kind: "updateBackupTarget";
      readonly id: string;
      readonly version: number;
      /** See `TargetRequest.CreateRepository`. */
      readonly createRepository?: string;
      /** What the nodes have found at the new URL. */
      readonly nodes?: StorageByNode;
      readonly target: TargetSettings;
    }
  | { readonly kind: "removeBackupTarget"; readonly id: string }
  /** `id` is the name of the backup target. */
  | { readonly kind: "backUpCluster"; readonly id: string }
  | { readonly kind: "backUpService"; readonly id: ServiceId; readonly slot?: number }
  | {
      readonly kind: "verifyBackup";
      readonly id: ServiceId;
      readonly target: string;
      readonly backups: readonly StoredBackup[];
      /** The repository that contains the backups. The default is the service's repository. */
      readonly repository?: string;
    }
  | ({ readonly kind: "restoreService" | "recoverService"; readonly id: ServiceId } & RestoreRequest)
  /** Changes nothing: the leader only authorizes and audits the export. `id` is the name of the backup target. */
  | {
      readonly kind: "exportBackup";
      readonly id: string;
      readonly repository: string;
      readonly service: string;
      readonly backupId: string;
      /** The volumes whose data the export can contain. */
      readonly volumes: readonly string[];
      readonly path?: string;
    }
  | { readonly kind: "pruneBackups"; readonly id: ServiceId; readonly includesRecent: boolean }
  /** `id` is the name of the backup target. */
  | { readonly kind: "pruneClusterBackups"; readonly id: string; readonly includesRecent: boolean }
  | { readonly kind: "cancelBackupRun"; readonly id: string }
  /**
   * Sent by the leader when a backup run can move to its next step or a schedule is due. `leaderId` is the node that
   * runs cluster state backups.
   */
  | { readonly kind: "advanceBackups"; readonly leaderId: NodeId }
  /**
   * Sent by the leader to record a node's report on a backup job. Ignored if the backup run has already moved on to
   * another job.
   */
  | { readonly kind: "reportBackupJob"; readonly id: string; readonly jobId: string; readonly report: JobReport }
  /** Sent by the leader to record the result of a backup run's `list` step. */
  /** Records what a listing has found. Without `error`, the service's backups are there. */
  | { readonly kind: "reportListing"; readonly id: string; readonly error?: string }
  | {
      readonly kind: "reportSnapshots";
      readonly id: string;
      readonly result: { readonly snapshots: readonly Snapshot[] } | { readonly error: string };
    };

export type TargetSettings = Omit<
  BackupTarget,
  "id" | "meta" | "repositories" | "creatableRepositories" | "damagedRepositories" | "nodes"
>;

interface RestoreRequest {
  readonly target: string;
  readonly backup: StoredBackup;
  /** The repository that contains the backup. The default is the service's repository. */
  readonly repository?: string;
  readonly slot: number;
  /** The node to which the data is restored. */
  readonly nodeId: NodeId;
  /** See `RunRequest.SkipBackup`. */
  readonly skipsBackup?: true;
  /** The leader only authorizes the request. */
  readonly isDryRun?: true;
}
