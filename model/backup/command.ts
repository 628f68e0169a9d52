import type { NodeId, ServiceId } from "../../base/id.ts";
import type { JobReport, Snapshot } from "./job.ts";
import type { StoredBackup } from "./stored-backup.ts";
import type { BackupTarget } from "./target.ts";

export type BackupCommand =
  | { readonly kind: "addBackupTarget"; readonly id: string; readonly target: TargetSettings }
  /** Fails if the target has changed since `version`. */
  | {
      readonly kind: "updateBackupTarget";
      readonly id: string;
      readonly version: number;
      readonly target: TargetSettings;
    }
  | { readonly kind: "removeBackupTarget"; readonly id: string }
  /** `id` is the target's name. */
  | { readonly kind: "backUpCluster"; readonly id: string }
  | { readonly kind: "backUpService"; readonly id: ServiceId; readonly slot?: number }
  | {
      readonly kind: "verifyBackup";
      readonly id: ServiceId;
      readonly target: string;
      readonly backups: readonly StoredBackup[];
    }
  | ({ readonly kind: "restoreService" | "recoverService"; readonly id: ServiceId } & RestoreRequest)
  | { readonly kind: "cancelBackupRun"; readonly id: string }
  /** Sent by the leader when a run or a schedule can advance. `leaderId` is the node that stores the cluster state. */
  | { readonly kind: "advanceBackups"; readonly leaderId: NodeId }
  /** Sent by the leader with a node's report. Has no effect unless the job is still the run's current job. */
  | { readonly kind: "reportBackupJob"; readonly id: string; readonly jobId: string; readonly report: JobReport }
  /** Sent by the leader with the result of a run's step `list`. */
  | {
      readonly kind: "reportSnapshots";
      readonly id: string;
      readonly result: { readonly snapshots: readonly Snapshot[] } | { readonly error: string };
    };

export type TargetSettings = Omit<BackupTarget, "id" | "meta">;

interface RestoreRequest {
  readonly target: string;
  readonly backup: StoredBackup;
  readonly slot: number;
  /** The node that receives the data. */
  readonly nodeId: NodeId;
}
