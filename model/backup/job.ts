import type { Instant } from "../../base/clock.ts";
import type { OutsideData } from "../service/outside-data.ts";
import type { TaskId } from "../shared/id.ts";
import type { TaskItem } from "../task/assignment.ts";
import type { HistoryLocation } from "../volume/restore-point.ts";
import type { DirectoryInfo, RepositoryFile } from "./directory.ts";
import type { RepositoryAccess } from "./target.ts";

/*
 * The protocol between the leader and the node that runs restic. A backup run is a sequence of jobs. The leader sends
 * the current job to the node as an assignment, which contains no credentials. The leader then polls the job with the
 * `backupJobQuery`, which carries the credentials.
 *
 * A node starts a job once it has received both the assignment and a poll. It keeps the job's final report on disk
 * until the assignment is removed. When the assignment is removed, the node cancels the job and unpauses the task. If
 * skeind restarts during a job, the node either runs the job again or reports a failure. The exception is an `install`
 * job, which is always completed.
 *
 * For each repository, the leader runs at most one writing job at a time.
 */

/** Key "backupJob/<id>". */
export interface BackupJobItem {
  readonly kind: "backupJob";
  /** Unique for each job. Consists of lowercase letters, digits and hyphens. */
  readonly id: string;
  /**
   * The backup run that this job belongs to. The node removes the run's staging volumes when it no longer has any job
   * from that run.
   */
  readonly runId: string;
  readonly job: BackupJob;
  /**
   * Set if the job has a restore command or a check command. The node runs the command in a temporary container that it
   * creates from this task. The container has no networks or ports, mounts the staging volumes instead of the task's
   * volumes, and omits all other writable mounts. The task itself is not assigned to the node, but its secrets and
   * configs are.
   */
  readonly scratchTask?: TaskItem;
}

export type BackupJob = VolumesJob | DumpJob | StateJob | CommitJob | ForgetJob | RestoreJob | LoadJob | InstallJob;

/** The checks of the jobs that store a backup. */
export interface BackupChecks {
  readonly expects?: RepositoryExpectation;
  /** If set, the node reports `outsideData`. */
  readonly inspects?: MountInspection;
}

/**
 * What the cluster state records about a repository. An empty mount point looks like a new target, so the node needs
 * this information to decide whether it may create the repository.
 */
export interface RepositoryExpectation {
  /** The target's name, for error messages. */
  readonly target: string;
  /** If set, the job fails instead of creating the repository. */
  readonly exists?: true;
  /** The paths of other repositories in the target. The node creates the repository only if it finds one of them. */
  readonly siblings?: readonly string[];
  /** The IDs of the directories that contain the repository. In these directories, the job does not create it. */
  readonly directoryIds?: readonly string[];
  /** If set, the node creates the repository only if a file system is mounted here. */
  readonly mountPoint?: string;
  readonly lastBackup?: LastBackup;
}

/** The last successful backup of a replica. The repository must contain this backup or a newer backup. */
export interface LastBackup {
  readonly service?: string;
  readonly slot: number;
  readonly time: Instant;
}

export interface MountInspection {
  /** Absent if no task is running. */
  readonly taskId?: TaskId;
  /** Set instead of `taskId`, so that the node can find the container of a stopped task. */
  readonly serviceId?: string;
  readonly volumes: readonly { readonly name: string; readonly path: string }[];
  /** The writable bind mounts in the spec, which the node checks if there is no container. */
  readonly bindMounts: readonly { readonly source: string; readonly target: string }[];
}

/** Stores one snapshot for each volume, and reports the snapshot IDs. */
export interface VolumesJob extends BackupChecks {
  readonly kind: "volumes";
  readonly volumes: readonly { readonly name: string; readonly tags: readonly string[] }[];
  /**
   * If set, the node makes a first pass while the tasks run, and a second pass while they are paused. It reports only the
   * snapshots of the second pass. After `maxMs`, the node unpauses the tasks and fails the job.
   */
  readonly pause?: { readonly taskIds: readonly TaskId[]; readonly maxMs: number };
  /**
   * If set, the job fails if a container with write access to one of the volumes is running (and not paused) during the
   * last pass.
   */
  readonly isExclusive?: true;
  /**
   * Set if the job only uploads data in advance to speed up a later job. The job ignores unreadable files, because its
   * snapshots are never committed.
   */
  readonly isWarmUp?: true;
  /** If set, the node reads the volumes from its copy of this standby. */
  readonly standbyId?: string;
}

/**
 * Runs `sh -c command` in the task's container, and stores its output as `dumpFileName`. The job fails if the exit code
 * is not 0.
 */
export interface DumpJob extends BackupChecks {
  readonly kind: "dump";
  readonly taskId: TaskId;
  readonly command: string;
  readonly tags: readonly string[];
}

/**
 * Backs up the cluster state file, which the leader sends through `backupStateQuery`, under the name `stateFileName`.
 * Runs only on the leader's node.
 */
export interface StateJob extends BackupChecks {
  readonly kind: "state";
  readonly tags: readonly string[];
}

/**
 * Adds `completeTag` to the snapshots. Skein never lists or restores a snapshot without that tag. Restic gives a
 * snapshot a new ID when it adds a tag, so a retried job must also look for the old ID in each snapshot's `original`
 * field.
 */
interface CommitJob {
  readonly kind: "commit";
  /** If set, the node first reads the snapshots from the target without its cache. */
  readonly readsBack?: true;
  /** Set together with `readsBack`. The node also reads the whole repository, and reports `isIntact`. */
  readonly checksRepository?: true;
  readonly snapshotIds: readonly string[];
}

/** Removes the listed snapshots, skipping any that no longer exist, and then prunes the repository. */
interface ForgetJob {
  readonly kind: "forget";
  readonly snapshotIds: readonly string[];
}

/** Creates the staging volumes and restores a backup into them. It does not touch the service's volumes. */
export interface RestoreJob {
  readonly kind: "restore";
  /** Set for a restore point. Its repository takes the place of the repository in the poll. */
  readonly history?: HistoryLocation & { readonly isLocal?: true };
  /** A volume without a snapshot starts empty. */
  readonly volumes: readonly (StagedVolume & { readonly snapshot?: Snapshot })[];
  /**
   * Runs `sh -c command` in the temporary container, with the dump as its input. If there is no command, the dump is
   * read but not loaded.
   */
  readonly dump?: {
    readonly snapshot: Snapshot;
    readonly command?: string;
    /** The volumes that the command loads the dump into. The job fails if it writes no file to one of them. */
    readonly volumes?: readonly string[];
    /** The container path of each of `volumes`. If set, the node reports `otherFiles`. */
    readonly paths?: readonly string[];
  };
  /** If set, the node reports the `outsideData` of the service's own container. */
  readonly inspects?: MountInspection;
  /** Set if an `install` job follows. The node then checks that it can install the data, before the task is stopped. */
  readonly precedesInstall?: true;
  /**
   * After the restore, runs `sh -c checkCommand` in the temporary container. The job fails if the exit code is not 0.
   */
  readonly checkCommand?: string;
  /** Like `checkCommand`, but runs on a trial restore that is then discarded, because the command may change the data. */
  readonly trialCommand?: string;
  /**
   * Set for a verification. The node reads everything from the target instead of its cache, as a new node would. The
   * job fails if the repository lacks `lastBackup`.
   */
  readonly verifies?: { readonly lastBackup?: LastBackup };
}

/**
 * Runs `sh -c command` in the task's own container, with the dump as its input, and then `sh -c checkCommand`. If skeind
 * restarts after the command has started, the job fails instead of running again.
 */
export interface LoadJob {
  readonly kind: "load";
  readonly taskId: TaskId;
  readonly snapshot: Snapshot;
  readonly command: string;
  readonly checkCommand?: string;
}

export interface StagedVolume {
  /** The name of the volume that the service mounts. */
  readonly name: string;
  /** The path in the container, at which a scratch container mounts the staging volume. */
  readonly path?: string;
  readonly stagingName: string;
}

/**
 * Replaces the data of each volume with the restored data. The current data, if any, is moved to a new volume called
 * `previousName`. The staged data is then moved to the volume `name`, which is created if necessary. The leader keeps
 * the service stopped until the job has ended or timed out. If the job fails, the node reports the failure only after
 * all volumes contain their original data again. After a timeout, the node finishes or undoes a replacement that it has
 * begun, and lets nothing else use the volumes until then.
 */
export interface InstallJob {
  readonly kind: "install";
  readonly volumes: readonly (StagedVolume & { readonly previousName: string })[];
  /** The stack label for the volumes that the job creates. */
  readonly stack?: string;
}

export const longPauseChoices =
  "raise skein.backup.max-downtime, back up a dump with skein.backup.dump or skein.backup.command, or set skein.backup.mode=live for files that never change";

export const dumpFileName = "dump";
export const stateFileName = "swarm.age";
export const completeTag = "complete";
/** The age at which restic considers a lock stale. A running restic process refreshes its lock every five minutes. */
export const staleLockAgeMs = 30 * 60_000;
/** A node stops a job that holds a lock if no leader has polled it for this long. The next poll starts it again. */
export const jobLeaseMs = 60_000;

/**
 * A snapshot in the format of `restic snapshots --json`. A node may add its own tags, such as the owner of a volume's
 * root directory.
 */
export interface Snapshot {
  readonly id: string;
  readonly tags: readonly string[];
}

/**
 * Polls a backup job. The node replies when the job has ended, or after `waitMs`. If the job's assignment has not
 * arrived yet, the node reports the job as running.
 */
export interface JobPoll {
  readonly id: string;
  readonly repository: RepositoryAccess;
  readonly waitMs: number;
  /** The host names of nodes that may have left a lock in the repository, and that a user has removed since. */
  readonly removedHosts?: readonly string[];
  readonly expiredLeases?: readonly ExpiredLease[];
}

/** A node that is down or removed, and has stopped its jobs since. Its locks from before `endedAt` are stale. */
export interface ExpiredLease {
  readonly hostname: string;
  readonly endedAt: Instant;
}

export interface JobReport {
  readonly state: "running" | "complete" | "failed";
  readonly error?: string;
  /** The reason why a running job is waiting, such as a repository lock. */
  readonly message?: string;
  /** Set while a running job waits for a repository lock. */
  readonly isLocked?: boolean;
  /** The number of bytes that the job has processed so far. For a completed job, this is the total. */
  readonly bytes?: number;
  readonly totalBytes?: number;
  /** The bytes that were added to the repository. */
  readonly addedBytes?: number;
  readonly pausedMs?: number;
  /**
   * The IDs of the snapshots that a `volumes`, `dump` or `state` job has stored. There is one snapshot for each volume,
   * and each ID has 8 to 64 digits.
   */
  readonly snapshotIds?: readonly string[];
  /** The volumes in which an `install` job has saved the data from before the restore. */
  readonly previousVolumes?: readonly string[];
  /** The data that the backup does not contain. */
  readonly outsideData?: readonly OutsideData[];
  /** The container paths of the files that a dump's volumes have now, but would lack after the restore. */
  readonly otherFiles?: readonly string[];
  /** An error message from a dump or restore command that has exited with code 0. */
  readonly commandError?: string;
  /** How much of the dump the restore command did not read. A current node fails such a job itself. */
  readonly unreadBytes?: number;
  /** Set if the backup was stored, but the repository may be the wrong one. */
  readonly repositoryWarning?: string;
  /** Describes the directory target in which the backup was stored. */
  readonly directory?: DirectoryInfo;
  /** Whether the check of the whole repository has passed. */
  readonly isIntact?: boolean;
}

export interface SnapshotQuery {
  readonly repository: RepositoryAccess;
  /** Only snapshots that have all of these tags are listed. */
  readonly tags: readonly string[];
  /** If set, these files from another node's directory are read instead of the target. */
  readonly files?: readonly RepositoryFile[];
}

export interface StateChunk {
  readonly id: string;
  /** The position of this chunk in the file. An offset of 0 restarts the transfer. */
  readonly offset: number;
  /** Standard base64. The file is already encrypted. */
  readonly data: string;
  readonly isLast: boolean;
}

export function describeUnreadDump(unreadBytes: number): string {
  return `the restore command left the last ${unreadBytes} bytes of the dump unread: skein.backup.restore-command must load the whole dump from standard input; if it needs only a part, append "&& cat >/dev/null"`;
}

/** Whether restic has failed to write its temporary files or its cache, which are on the node and not on the target. */
export function isNodeOutOfSpace(error: string): boolean {
  return /^restic .*(restic-temp-pack-|\/temporary-caches\/|\/cache\/([0-9a-f]{64}|CACHEDIR))\S*: no space left/.test(
    error,
  );
}

/** Whether a job's error indicates a full disk or bucket. Most SFTP servers report only SSH_FX_FAILURE in that case. */
export function isOutOfSpace(error: string): boolean {
  return /^restic .*(no space left|quota|insufficient storage|minimum free d|storage ?full|cap exceeded|SSH_FX_FAILURE)/i.test(
    error,
  );
}

const damagePatterns = [
  /ciphertext verification failed|nonce is invalid|invalid data returned|invalid hash|not found in (repository|index)/,
  /packs from index missing|index is not complete|Unknown blob [0-9a-f]/,
  /(StreamPack|<(data|index)\/\w+>)[^;]{0,500}(does not exist|no such file|EOF)/,
];

/** Whether a job's error indicates that a data or index file is corrupt, truncated or missing. */
export function isRepositoryDamaged(error: string): boolean {
  return error.startsWith("restic ") && damagePatterns.some((pattern) => pattern.test(error));
}

/** Whether a restore job has stopped to protect the free space of its node. */
export function lacksRestoreSpace(error: string): boolean {
  return error.startsWith("not enough disk space");
}
