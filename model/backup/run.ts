import type { Instant } from "../../base/clock.ts";
import type { Meta } from "../cluster/meta.ts";
import { stackLabel } from "../labels/affinity.ts";
import type { Service } from "../service/service.ts";
import type { NodeId, ServiceId } from "../shared/id.ts";
import type { RunKind, RunState } from "./api.ts";
import type { BackupJob, JobReport } from "./job.ts";
import type { StoredBackup } from "./stored-backup.ts";
import { clusterRepositoryPath, getRepositoryPath } from "./target.ts";

/**
 * One backup, restore, recovery, verification or prune operation, for one replica or for the cluster state. The stored
 * object contains everything that a new leader needs to continue the operation.
 */
export interface BackupRun
  extends Pick<
    JobReport,
    "bytes" | "totalBytes" | "addedBytes" | "previousVolumes" | "outsideData" | "repositoryWarning" | "directory"
  > {
  readonly id: string;
  readonly meta: Meta;
  /** A sequence number, which keeps the runs in order even if the clock jumps. */
  readonly number: number;
  readonly kind: RunKind;
  readonly state: RunState;
  readonly target: string;
  /** The path of the repository within the backup target. */
  readonly repository: string;
  /** The service that is backed up. Absent in backups of the cluster state. */
  readonly service?: { readonly id: ServiceId; readonly name: string; readonly stack?: string };
  /** The replica's slot number. It is 0 for cluster state backups, and for pruning, which covers all replicas. */
  readonly slot: number;
  readonly isScheduled?: true;
  /** For a prune: the retention policy also applies to recent and manual backups. */
  readonly includesRecent?: true;
  /** The node that runs the jobs. While the run is queued, this is set only if the node was chosen in advance. */
  readonly nodeId?: NodeId;
  readonly hostname?: string;
  /**
   * For a queued run, the reason why it cannot start yet. For a started run, the reason why its current job is waiting.
   */
  readonly waitingFor?: string;
  /** Set while the job waits for a repository lock. The run then uses neither the service's tasks nor its volumes. */
  readonly isLocked?: true;
  /** Set while the run's node or task is unavailable. */
  readonly blockedSince?: Instant;
  readonly startedAt?: Instant;
  readonly step?: RunStep;
  /**
   * The job that is currently assigned to the node. During the `stopping` step, this field still holds the previous,
   * finished job.
   */
  readonly job?: { readonly id: string; readonly spec: BackupJob };
  /** The ID of the backup to restore or verify. */
  readonly backupId?: string;
  /** The backup with the ID `backupId`, including its snapshots. This field is cleared when the run ends. */
  readonly backup?: StoredBackup;
  /** The volumes that a restore or recovery was authorized to replace, or that a backup has stored. */
  readonly volumes: readonly string[];
  /** For a restore: the dump is loaded into the running primary, and `volumes` is empty. */
  readonly loadsIntoPrimary?: true;
  /** For a restore into a primary: the backup of the current data, which must succeed first. */
  readonly previousBackupId?: string;
  /** For a backup: the operation that waits for it. `specVersion` is the version of the service that is backed up. */
  readonly precedes?:
    | { readonly kind: "restore" }
    | {
        readonly kind: "update";
        readonly specVersion: number;
        /** Absent if the backup had started before the update. */
        readonly until?: Instant;
        /** The new image, if the update must fail when this backup fails. */
        readonly guardedImage?: string;
        /** Unless the replica runs, the backup copies its files, and keeps it stopped until then. */
        readonly replicaState: "running" | "stopped" | "crashed";
      };
  /** For a backup: the image that has written the data. */
  readonly image?: string;
  /** The time when the backup run stopped the task. */
  readonly heldAt?: Instant;
  readonly downtimeMs?: number;
  readonly endedAt?: Instant;
  readonly error?: string;
  /** See `SlotStatus.localWarning`. */
  readonly localWarning?: string;
  /** For a finished verification: the replica's status after it. Unlike a schedule, a run outlives its service. */
  readonly verification?: Pick<SlotStatus, "verifiedBackup" | "failures">;
  readonly warnings?: readonly string[];
}

/**
 * The steps of each kind of run, in order (steps in brackets are optional):
 * - backup: [warmUp, stopping,] store, commit
 * - restore and recover: restore, stopping, install
 * - restore with `loadsIntoPrimary`: restore
 * - verify: [list,] restore
 * - prune: list, forget
 */
export type RunStep = "warmUp" | "stopping" | "store" | "commit" | "list" | "forget" | "restore" | "install";

export const cancelledError = "the run was cancelled";

export function isUnfinished({ state }: BackupRun): boolean {
  return state === "queued" || state === "running";
}

export function isRestoreOrRecovery({ kind }: Pick<BackupRun, "kind">): boolean {
  return kind === "restore" || kind === "recover";
}

/**
 * The due times and latest results of scheduled backups. There is one schedule for each service, and one for each
 * target that receives cluster state backups.
 */
export interface BackupSchedule {
  /** See `getScheduleId`. */
  readonly id: string;
  readonly meta: Meta;
  readonly target: string;
  readonly stack?: string;
  /** The next due times. Each entry includes the cron expression and time zone that were used to compute it. */
  readonly due: Readonly<Partial<Record<"backup" | "verify", { readonly cron: string; readonly at: Instant }>>>;
  readonly slots: Readonly<Record<string, SlotStatus>>;
  /** The retention policy, which is stored in order to detect a change. */
  readonly keep?: string;
  /** Whether a backup fails when the container has data outside its volumes. Otherwise it raises an alert. */
  readonly requiresAllData: boolean;
  /** Set from a listing that has found none of the backups, until a listing finds them or a backup succeeds. */
  readonly missing?: { readonly at: Instant; readonly error: string };
}

/** `outsideData` and `repositoryWarning` describe the last successful backup. */
export interface SlotStatus extends Pick<JobReport, "outsideData" | "repositoryWarning"> {
  /** Set if the last successful backup is on a disk of the node that made it. */
  readonly localWarning?: string;
  /** The volumes that the last successful backup contains. Absent if that backup has not recorded them. */
  readonly volumes?: readonly string[];
  /** Set while a run has been waiting for too long. */
  readonly delay?: { readonly runId: string; readonly at: Instant; readonly reason: string };
  /**
   * The time when backups were first required for the replica. If no backup has succeeded yet, the alert for outdated
   * backups uses this time instead.
   */
  readonly since: Instant;
  readonly lastGoodAt?: Instant;
  readonly lastVerifiedAt?: Instant;
  /** The replica's newest backup that has passed a verification. */
  readonly verifiedBackup?: Pick<StoredBackup, "id" | "time">;
  /**
   * Set if the replica's backups were failing when an admin allowed a new repository. Another replica's backup must not
   * use up that permission, because the repository may be lost on several nodes. The replica's next good backup clears it.
   */
  readonly mayCreateRepository?: true;
  /** Set from a restore of the cluster state until the next good backup. */
  readonly needsReadBack?: true;
  /** The latest failure of each kind of run. A failure is cleared when a later run of the same kind succeeds. */
  readonly failures?: Readonly<Partial<Record<RunKind, { readonly at: Instant; readonly error: string }>>>;
}

export function getScheduleId(serviceId: ServiceId | undefined, target: string): string {
  return serviceId ?? `cluster/${target}`;
}

export function hasGoodBackup(schedule: BackupSchedule | undefined): boolean {
  return Object.values(schedule?.slots ?? {}).some(({ lastGoodAt }) => lastGoodAt !== undefined);
}

/** Returns the oldest value of `field` across all replicas, or undefined if any replica has no value. */
export function getOldestReplicaTime(
  { slots }: BackupSchedule,
  field: "lastGoodAt" | "lastVerifiedAt",
): Instant | undefined {
  const times = Object.values(slots).map((status) => status[field] ?? Number.NEGATIVE_INFINITY);
  const oldestTime = Math.min(...times);
  return Number.isFinite(oldestTime) ? oldestTime : undefined;
}

export type RunSubject = Pick<BackupRun, "target" | "repository" | "service">;

/**
 * Returns the fields that identify what is backed up: the service, or the cluster state if `service` is undefined. Pass
 * `repository` for a run that reads the backup of another service.
 */
export function getRunSubject(target: string, service: Service | undefined, repository?: string): RunSubject {
  if (service === undefined) return { target, repository: clusterRepositoryPath };
  const { Name: name, Labels } = service.spec;
  const stack = Labels[stackLabel];
  return {
    target,
    repository: repository ?? getRepositoryPath(name, stack),
    service: { id: service.id, name, ...(stack !== undefined && { stack }) },
  };
}
