import type { runRequestSchema, targetRequestSchema } from "../parse/backup/messages.ts";
import type { Parsed } from "../parse/schema.ts";
import type { RestorePointReason } from "../volume/restore-point.ts";
import type { TargetKind } from "./target.ts";

/* The requests and responses of the routes under /skein/v1/backups. All times are RFC 3339. */

export type BackupMode = "pause" | "stop" | "live" | "command";
export type RunKind = "backup" | "restore" | "recover" | "verify" | "prune";
export type BackupCondition =
  | "misconfigured"
  | "backup-failed"
  | "overdue"
  | "verify-failed"
  | "incomplete"
  | "wrong-repository"
  | "delayed"
  | "prune-failed"
  | "local";
export type RunState = "queued" | "running" | "complete" | "failed";

/**
 * The request body for creating a target (`POST /skein/v1/backups/targets`) or updating one (`POST
 * /skein/v1/backups/targets/{name}/update`). An update changes only the fields that are present, and does not accept
 * `Name` or `Key`. Both routes respond with `{ Warnings }`.
 */
export type TargetRequest = Parsed<typeof targetRequestSchema>;

/** An element of `GET /skein/v1/backups/targets`. `DELETE /skein/v1/backups/targets/{name}` removes a target. */
export interface TargetSummary {
  readonly Name: string;
  readonly Kind: TargetKind;
  readonly URL: string;
  readonly Default: boolean;
  readonly ClusterSchedule?: string;
  readonly ClusterKeep?: string;
  readonly AllowLocal?: boolean;
  readonly Services: readonly string[];
  readonly CreatedAt: string;
}

/** An element of `GET /skein/v1/backups`: a service with backups, or the cluster state if `Service` is absent. */
export interface BackupStatus {
  readonly Service?: string;
  readonly Stack?: string;
  readonly Target: string;
  readonly Mode?: BackupMode;
  readonly Schedule?: string;
  readonly Keep?: string;
  /** The mount sources that the next backup will contain. A source may be a template. */
  readonly Volumes?: readonly string[];
  /** The volumes and host paths that the last successful backup of a replica contains. */
  readonly BackedUpVolumes: readonly string[];
  /** The time of that backup for each of these volumes. */
  readonly LastGoodAtByVolume?: Readonly<Record<string, string>>;
  readonly NextRunAt?: string;
  /**
   * The time of the last successful backup. If the service has several replicas, this is the earliest such time among
   * them.
   */
  readonly LastGoodAt?: string;
  readonly LastVerifiedAt?: string;
  /** True between `skein swarm restore` and `skein swarm resume`. */
  readonly Suspended: boolean;
  /** The most serious kind of problem in `Problems`. Absent if there are no problems. */
  readonly Condition?: BackupCondition;
  readonly Problems: readonly string[];
}

/**
 * An element of `GET /skein/v1/backups/snapshots?service=NAME[&target=NAME]` or `…?cluster=true&target=NAME`, newest
 * first. The list is read from the repository, and contains only complete backups.
 */
export interface BackupSummary {
  /** The ID of the run that made the backup. */
  readonly ID: string;
  readonly Service?: string;
  readonly Slot: number;
  readonly Target: string;
  /** The restic repository. */
  readonly Repository: string;
  /** Set for a restore point, which is on the node in `Hostnames`. Only a request with `points=true` lists these. */
  readonly RestorePoint?: RestorePointReason;
  /** Set if only some nodes have the backup in their directory. */
  readonly Hostnames?: readonly string[];
  /** Set if a replaced manager made the backup after the recovery, so that it lacks the writes of this cluster. */
  readonly IsFromReplacedManager?: true;
  readonly CreatedAt: string;
  readonly Mode?: BackupMode;
  readonly Image?: string;
  /** The size, and the limitations such as missing data. Listed only while the run is among the recent runs. */
  readonly Bytes?: number;
  readonly Warnings?: readonly string[];
  /** `Volume` is absent for a dump and for the cluster state. */
  readonly Snapshots: readonly { readonly ID: string; readonly Volume?: string }[];
}

/** The response of `GET /skein/v1/backups/snapshots` with `warnings=true`. */
export interface BackupList {
  readonly Backups: readonly BackupSummary[];
  /** With `prune=expired` or `prune=recent`, the IDs of the backups that such a prune would remove. */
  readonly Expired?: readonly string[];
  /** The reasons why the list may be incomplete. */
  readonly Warnings: readonly string[];
}

/**
 * The body of `POST /skein/v1/services/{id}/backup`, `…/verify`, `…/restore` and `…/recover`. A backup accepts only
 * `Slot`. `POST /skein/v1/backups/targets/{name}/backup` backs up the cluster state, and has no body.
 */
export type RunRequest = Parsed<typeof runRequestSchema>;

export interface RunResponse {
  /** One run for each replica. Empty for a dry run. */
  readonly Runs: readonly string[];
  /** Set for `restore` and `recover`. */
  readonly Plan?: {
    readonly Backup: BackupSummary;
    /** The age of the backup by the leader's clock. */
    readonly AgeSeconds: number;
    readonly NodeID: string;
    readonly Hostname: string;
    readonly Volumes: readonly string[];
    /** The hosts whose copies of the volumes will be marked as abandoned. */
    readonly Abandons: readonly string[];
    /** The name of the running task into which the dump is loaded. No volume is replaced if this is set. */
    readonly Primary?: string;
    /** Set if the primary's current data is backed up first. */
    readonly BacksUpFirst?: true;
  };
  readonly Warnings: readonly string[];
}

/**
 * `GET /skein/v1/backups/runs/{id}`, or an element of `GET /skein/v1/backups/runs[?service=NAME]`, newest first.
 * `POST /skein/v1/backups/runs/{id}/cancel` cancels a run.
 */
export interface RunSummary {
  readonly ID: string;
  readonly Kind: RunKind;
  readonly State: RunState;
  /** Describes the current activity of an unfinished run, or the reason why the run is waiting. */
  readonly Message?: string;
  readonly Error?: string;
  /** The limitations of a successful run, such as data that the backup does not contain. */
  readonly Warnings?: readonly string[];
  /** Absent for the cluster state. */
  readonly Service?: string;
  readonly Stack?: string;
  /** The volumes that a backup run has stored. */
  readonly Volumes?: readonly string[];
  /** 0 if the run belongs to no slot, such as the dump of a service's primary. */
  readonly Slot: number;
  readonly Target: string;
  readonly Hostname?: string;
  readonly Scheduled: boolean;
  readonly CreatedAt: string;
  readonly EndedAt?: string;
  /** The backup that the run restores or verifies. */
  readonly Backup?: string;
  readonly Bytes?: number;
  readonly TotalBytes?: number;
  readonly AddedBytes?: number;
  /** How long the task was paused or stopped. */
  readonly DowntimeMs?: number;
  /** The volumes that hold the data from before a restore. */
  readonly PreviousVolumes?: readonly string[];
  /** The backup that holds the data from before a restore into a primary. */
  readonly PreviousBackup?: string;
}

/** The response of `GET /skein/v1/rebuild`. `POST /skein/v1/rebuild` takes the `URL`, `Key` and `Credentials` of a target. */
export interface RebuildStatus {
  /** True from `POST /skein/v1/rebuild` until `POST /skein/v1/resume`. */
  readonly InProgress: boolean;
  /** The IDs of the nodes in the backup. */
  readonly PreviousNodes: readonly string[];
  /** The replicas that wait for their data, with the node that had it. */
  readonly LostReplicas: readonly {
    readonly Service: string;
    readonly Slot: number;
    readonly NodeID: string;
    readonly Volumes: readonly string[];
    /** `optional` if the volumes had no files yet, and `none` if they are exempt from backups. */
    readonly Source: "backup" | "optional" | "primary" | "none";
  }[];
  /** The services whose pushed or built image was lost with the cluster's image store. */
  readonly MissingImages: readonly string[];
  /** The services whose dump has not been loaded into their primary yet. */
  readonly PendingDumps: readonly {
    readonly Service: string;
    /** The stopped services that must run for the restore: the service itself, and the databases that it depends on. */
    readonly StoppedServices: readonly string[];
    /** The reason why the service has no primary. */
    readonly Obstacle?: string;
  }[];
}
