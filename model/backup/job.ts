import type { TaskId } from "../../base/id.ts";
import type { TaskItem } from "../task/assignment.ts";
import type { RepositoryAccess } from "./target.ts";

/*
 * The contract between the leader and the node that runs restic. A backup run is a sequence of jobs. The current job is
 * an assignment item, which contains no credentials. The leader polls the job with the query `backupJobTopic`, and that
 * query carries the credentials.
 *
 * A node starts a job when it has both the item and a poll. It stores the final report on disk until the item is
 * removed. When the item is removed, the node cancels the job and unpauses the task. If skeind restarts during a job,
 * the node either runs the job again or reports a failure, except that an `install` job is always completed.
 *
 * The leader runs at most one job that writes to a repository at a time.
 */

/** Key "backupJob/<id>". */
export interface BackupJobItem {
  readonly kind: "backupJob";
  /** Unique for each job. Consists of lowercase letters, digits and hyphens. */
  readonly id: string;
  /** The node removes a run's staging volumes when it no longer has any job of that run. */
  readonly runId: string;
  readonly job: BackupJob;
  /**
   * Set if the job has a restore command or a check command. The node starts a scratch container from this task, without
   * networks and ports, with the staging volumes in place of the task's volumes, and without its other writable mounts.
   * The task is not assigned to the node, but its secrets and configs are.
   */
  readonly scratchTask?: TaskItem;
}

export type BackupJob = VolumesJob | DumpJob | StateJob | CommitJob | ForgetJob | RestoreJob | InstallJob;

/** Creates the repository if necessary, and stores one snapshot for each volume. Reports the snapshot IDs. */
export interface VolumesJob {
  readonly kind: "volumes";
  readonly volumes: readonly { readonly name: string; readonly tags: readonly string[] }[];
  /**
   * If set, the node makes a first pass while the tasks run, and a second pass while they are paused. It reports only the
   * snapshots of the second pass. After `maxMs`, the node unpauses the tasks and fails the job.
   */
  readonly pause?: { readonly taskIds: readonly TaskId[]; readonly maxMs: number };
  /** If set, the job fails if a container that can write to a volume runs during the last pass and is not paused. */
  readonly isExclusive?: true;
  /** Set if the job only shortens a later job. Its snapshots are never committed, so unreadable files are no error. */
  readonly isWarmUp?: true;
}

/** Runs `sh -c command` in the task's container, and stores its output as `dumpFileName`. Fails unless it exits with 0. */
export interface DumpJob {
  readonly kind: "dump";
  readonly taskId: TaskId;
  readonly command: string;
  readonly tags: readonly string[];
}

/** Stores the file that arrives through `backupStateTopic` as `stateFileName`. Runs only on the leader's own node. */
export interface StateJob {
  readonly kind: "state";
  readonly tags: readonly string[];
}

/**
 * Adds `completeTag` to the snapshots. A snapshot without that tag is never listed or restored. Tagging changes a
 * snapshot's ID, so a repeated job must also accept a snapshot whose `original` field has the ID.
 */
interface CommitJob {
  readonly kind: "commit";
  readonly snapshotIds: readonly string[];
}

/** Removes the snapshots that still exist, and prunes the repository. */
interface ForgetJob {
  readonly kind: "forget";
  readonly snapshotIds: readonly string[];
}

/** Creates the staging volumes and restores a backup into them. It does not touch the service's volumes. */
export interface RestoreJob {
  readonly kind: "restore";
  /** A volume without a snapshot starts empty. */
  readonly volumes: readonly (StagedVolume & { readonly snapshot?: Snapshot })[];
  /** Runs `sh -c command` in the scratch container, with the dump as input. Without a command, the dump is only read. */
  readonly dump?: { readonly snapshot: Snapshot; readonly command?: string };
  /** Runs `sh -c checkCommand` in the scratch container after the restore. The job fails unless it exits with 0. */
  readonly checkCommand?: string;
}

export interface StagedVolume {
  /** The name of the volume that the service mounts. */
  readonly name: string;
  readonly stagingName: string;
}

/**
 * For each volume, moves the current data (if any) into the new volume `previousName`, and moves the staged data into the
 * volume `name`, which is created if necessary. The leader keeps the service stopped until the job has ended. The node
 * reports a failure only if all volumes have their original data.
 */
export interface InstallJob {
  readonly kind: "install";
  readonly volumes: readonly (StagedVolume & { readonly previousName: string })[];
  /** The stack label for the volumes that the job creates. */
  readonly stack?: string;
}

export const dumpFileName = "dump";
export const stateFileName = "swarm.age";
export const completeTag = "complete";

/** A snapshot as `restic snapshots --json` lists it. A node may add its own tags, such as the owner of a volume's root. */
export interface Snapshot {
  readonly id: string;
  readonly tags: readonly string[];
}

/** Query: `JobPoll`. Reply: `JobReport`. */
export const backupJobTopic = "backupJob";

/** The node replies when the job has ended, or after `waitMs`. A job whose item has not arrived yet counts as running. */
export interface JobPoll {
  readonly id: string;
  readonly repository: RepositoryAccess;
  readonly waitMs: number;
}

export interface JobReport {
  readonly state: "running" | "complete" | "failed";
  readonly error?: string;
  /** What a running job is waiting for, such as a repository lock. */
  readonly message?: string;
  /** The progress of a running job, or the size of the data that a completed job has processed. */
  readonly bytes?: number;
  readonly totalBytes?: number;
  /** The bytes that were added to the repository. */
  readonly addedBytes?: number;
  readonly pausedMs?: number;
  /** The snapshots that a `volumes`, `dump` or `state` job has stored, one for each volume. Each ID has 8 to 64 digits. */
  readonly snapshotIds?: readonly string[];
  /** The volumes in which an `install` job has kept previous data. */
  readonly previousVolumes?: readonly string[];
}

/** Query: `SnapshotQuery`. Reply: `{ snapshots: Snapshot[] }`, which is empty if the repository does not exist. Takes no lock. */
export const backupListTopic = "backupList";

export interface SnapshotQuery {
  readonly repository: RepositoryAccess;
  /** Only snapshots that have all of these tags are listed. */
  readonly tags: readonly string[];
}

/** Query: `StateChunk`. Reply: null. The leader sends the chunks in order, possibly before the job's item arrives. */
export const backupStateTopic = "backupState";

export interface StateChunk {
  readonly id: string;
  /** An offset of 0 starts the file again. */
  readonly offset: number;
  /** Standard base64. The file is already encrypted. */
  readonly data: string;
  readonly isLast: boolean;
}
