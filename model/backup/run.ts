import type { Instant } from "../../base/clock.ts";
import type { NodeId, ServiceId } from "../../base/id.ts";
import type { Meta } from "../cluster/meta.ts";
import { stackLabel } from "../labels/affinity.ts";
import type { Service } from "../service/service.ts";
import type { RunKind, RunState } from "./api.ts";
import type { BackupJob, JobReport } from "./job.ts";
import type { StoredBackup } from "./stored-backup.ts";
import { clusterRepositoryPath, getRepositoryPath } from "./target.ts";

/**
 * One backup, restore, recovery, verification or pruning, for one replica or for the cluster state. The row holds
 * everything that a new leader needs to continue the run.
 */
export interface BackupRun extends Pick<JobReport, "bytes" | "totalBytes" | "addedBytes" | "previousVolumes"> {
  readonly id: string;
  readonly meta: Meta;
  /** Orders the runs regardless of clock jumps. */
  readonly number: number;
  readonly kind: RunKind;
  readonly state: RunState;
  readonly target: string;
  /** The repository's path in the target. */
  readonly repository: string;
  /** Absent for the cluster state. */
  readonly service?: { readonly id: ServiceId; readonly name: string; readonly stack?: string };
  /** 0 for the cluster state, and for pruning, which covers all replicas. */
  readonly slot: number;
  readonly isScheduled?: true;
  /** The node that runs the jobs. A queued run has a node only if it was chosen in advance. */
  readonly nodeId?: NodeId;
  readonly hostname?: string;
  /** Why a queued run cannot start, or what the job of a running run is waiting for. */
  readonly waitingFor?: string;
  /** Set while the run's node or task is unavailable. */
  readonly blockedSince?: Instant;
  readonly startedAt?: Instant;
  readonly step?: RunStep;
  /** The job that is assigned to the node. During the step `stopping`, it is the previous job, which has ended. */
  readonly job?: { readonly id: string; readonly spec: BackupJob };
  /** The ID of the backup to restore or verify. */
  readonly backupId?: string;
  /** That backup's snapshots. Removed when the run ends. */
  readonly backup?: StoredBackup;
  /** The nodes whose copies of the volumes a recovery abandons. */
  readonly abandoned?: readonly NodeId[];
  /** When the run stopped the task. */
  readonly heldAt?: Instant;
  readonly downtimeMs?: number;
  readonly endedAt?: Instant;
  readonly error?: string;
}

/**
 * backup: [warmUp, stopping,] store, commit. restore and recover: restore, stopping, install. verify: [list,] restore.
 * prune: list, forget.
 */
export type RunStep = "warmUp" | "stopping" | "store" | "commit" | "list" | "forget" | "restore" | "install";

export function isUnfinished({ state }: BackupRun): boolean {
  return state === "queued" || state === "running";
}

export function replacesData({ kind }: Pick<BackupRun, "kind">): boolean {
  return kind === "restore" || kind === "recover";
}

/** The due times and latest results of the backups of one service, or of the cluster state on one target. */
export interface BackupSchedule {
  /** See `getScheduleId`. */
  readonly id: string;
  readonly meta: Meta;
  readonly target: string;
  readonly stack?: string;
  /** The next runs, each with the cron expression and time zone from which it was computed. */
  readonly due: Readonly<Partial<Record<"backup" | "verify", { readonly cron: string; readonly at: Instant }>>>;
  readonly slots: Readonly<Record<string, SlotStatus>>;
}

export interface SlotStatus {
  /** When the replica first needed backups. The age alert uses this time until there is a good backup. */
  readonly since: Instant;
  readonly lastGoodAt?: Instant;
  readonly lastVerifiedAt?: Instant;
  /** The latest failure of each kind of run. A successful run of the same kind removes it. */
  readonly failures?: Readonly<Partial<Record<RunKind, { readonly at: Instant; readonly error: string }>>>;
}

export function getScheduleId(serviceId: ServiceId | undefined, target: string): string {
  return serviceId ?? `cluster/${target}`;
}

/** Returns the oldest of the replicas' times, or undefined if a replica has none. */
export function getOldestTime({ slots }: BackupSchedule, field: "lastGoodAt" | "lastVerifiedAt"): Instant | undefined {
  const times = Object.values(slots).map((status) => status[field] ?? Number.NEGATIVE_INFINITY);
  const oldest = Math.min(...times);
  return Number.isFinite(oldest) ? oldest : undefined;
}

export type RunSubject = Pick<BackupRun, "target" | "repository" | "service">;

/** Returns the fields that identify what a run works on. Without a service, that is the cluster state. */
export function getSubject(target: string, service: Service | undefined): RunSubject {
  if (service === undefined) return { target, repository: clusterRepositoryPath };
  const { Name: name, Labels } = service.spec;
  const stack = Labels[stackLabel];
  return {
    target,
    repository: getRepositoryPath(name, stack),
    service: { id: service.id, name, ...(stack !== undefined && { stack }) },
  };
}
