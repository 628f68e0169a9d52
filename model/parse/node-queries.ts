import type { Instant } from "../../base/clock.ts";
import type { DirectoryInfo, DirectoryQuery, FilesQuery, FilesReply } from "../backup/directory.ts";
import type { JobPoll, JobReport, Snapshot, SnapshotQuery, StateChunk } from "../backup/job.ts";
import type { RepositoryAccess } from "../backup/target.ts";
import type { UsageRequest, VolumeIdentity, VolumeUsage } from "../cluster/volume.ts";
import type {
  AccessLogEntry,
  AccessLogRequest,
  ProxyStatus,
  ProxyUpdateRequest,
  ProxyUpdateStatus,
  TaskTraffic,
  TaskTrafficRequest,
} from "../http/node-status.ts";
import type { ImageStoreQuery, ImageStoreReport } from "../image/node-protocol.ts";
import type { ArchivedLog, ArchiveFilter } from "../logs/archive.ts";
import type { DaemonLogReply, DaemonLogRequest } from "../logs/daemon-log.ts";
import type { DoctorStep, ProbeResult } from "../network/doctor.ts";
import type { ChannelQuery } from "../node/channel.ts";
import { NodeQuery } from "../node/query.ts";
import { SkeinError } from "../shared/error.ts";
import type { TaskId } from "../shared/id.ts";
import type { ComposeProject, TakeoverOperation, UnusedComposeVolume } from "../stack/compose-takeover.ts";
import type { DrainRequest, ProxyDrainRequest } from "../task/drain.ts";
import type { CurrentUsage, HistoricalUsage } from "../usage/usage.ts";
import type { MarkRequest } from "../volume/mark.ts";
import type { MoveProgress, OutsideDataReport, VolumesQuery } from "../volume/move-protocol.ts";
import type { RefreshCount } from "../volume/refresh-count.ts";
import type { RestorePoint } from "../volume/restore-point.ts";
import type { StorageReport } from "../volume/standby-protocol.ts";
import { parseDirectoryInfo, parseFilesReply } from "./backup/directory.ts";
import { parseJobReport, parseSnapshotList } from "./backup/messages.ts";
import { parseComposeProjects, parseUnusedComposeVolumes } from "./compose-message.ts";
import { parseClockReply, parseProbeResults } from "./doctor-message.ts";
import { parseImageStoreReport } from "./image-message.ts";
import { parseArchivedLogs, parseDaemonLog, parseHealthOutput } from "./log-message.ts";
import { parseFingerprints, parseMoveProgress, parseOutsideDataReport, parseStrings } from "./move-message.ts";
import { type ParsedProxyStatus, parseAccessLog, parseProxyStatus, parseProxyUpdateStatus } from "./proxy-message.ts";
import { parseRefreshCounts, parseRestorePoints, parseStorageReport } from "./standby-message.ts";
import { parseTaskTrafficReply } from "./task-traffic.ts";
import { parseCurrentUsage, parsePastUsage } from "./usage-message.ts";
import { type InventoryReply, parseInventoryReply, parseVolumeUsage } from "./volume-message.ts";

/* All queries from the leader to a node. Nodes of other versions use the same topics, so a topic must never change. */

const ignoreReply = (): void => undefined;

/** Asks the node to connect back to the leader. A node supports the query if it has a handler for the channel. */
export function getChannelQuery(kind: string): NodeQuery<ChannelQuery, void> {
  return new NodeQuery(`channel/${kind}`, ignoreReply);
}

/** The node replies once its load balancers have stopped sending traffic to all of the listed tasks. */
export const drainQuery = new NodeQuery<DrainRequest, void>("drain", ignoreReply);

export const clockQuery = new NodeQuery<null, { readonly now: Instant }>("clock", parseClockReply);
export const doctorQuery = new NodeQuery<
  DoctorStep,
  { readonly results: readonly ProbeResult[] | undefined },
  readonly ProbeResult[]
>("doctor", parseProbeResults);
/** Checks the node's backup tools. If a tool is unusable, the query fails with the cause and the fix. */
export const resticCheckQuery = new NodeQuery<null, void>("restic-check", ignoreReply);

export const currentUsageQuery = new NodeQuery<null, CurrentUsage>("usage", parseCurrentUsage);
/** Returns the samples since the given time on the node's clock. */
export const usageHistoryQuery = new NodeQuery<Instant, HistoricalUsage>("usage-history", parsePastUsage);

/** A node that supports this query also searches its logs. */
export const logArchiveQuery = new NodeQuery<ArchiveFilter, readonly ArchivedLog[]>("log-archive", parseArchivedLogs);
export const daemonLogQuery = new NodeQuery<DaemonLogRequest, DaemonLogReply>("daemon-log", parseDaemonLog);
/** Returns the output of the task's last failed health check, or "". */
export const healthOutputQuery = new NodeQuery<TaskId, { readonly output: string }, string>(
  "health-output",
  parseHealthOutput,
);

export const proxyStatusQuery = new NodeQuery<null, ProxyStatus, ParsedProxyStatus>("proxyStatus", parseProxyStatus);
/** Returns whether the proxy has applied these versions of the services' routes. */
export const proxyUpdateQuery = new NodeQuery<ProxyUpdateRequest, ProxyUpdateStatus>(
  "proxyUpdate",
  parseProxyUpdateStatus,
);
/** Returns the oldest entry first. */
export const accessLogQuery = new NodeQuery<AccessLogRequest, readonly AccessLogEntry[]>("accessLog", parseAccessLog);
/** Returns one entry per route and task. */
export const taskTrafficQuery = new NodeQuery<TaskTrafficRequest, readonly TaskTraffic[]>(
  "taskTraffic",
  parseTaskTrafficReply,
);
/** Returns the tasks that still have requests in progress. */
export const proxyDrainQuery = new NodeQuery<ProxyDrainRequest, readonly TaskId[], ReadonlySet<unknown>>(
  "proxyDrain",
  (json) => {
    if (Array.isArray(json)) return new Set(json);
    throw new SkeinError("BAD_REQUEST", { reason: "invalid JSON: the reply must be an array" });
  },
);

export const imageStoreQuery = new NodeQuery<ImageStoreQuery, ImageStoreReport>("image-store", parseImageStoreReport);

/** A long poll. The node replies when the version of its list differs from the version in the request. */
export const volumeListQuery = new NodeQuery<number | null, InventoryReply>("volumes", parseInventoryReply);
export const volumeUsageQuery = new NodeQuery<UsageRequest, readonly VolumeUsage[]>("volume-usage", parseVolumeUsage);
export const volumeMarkQuery = new NodeQuery<MarkRequest, void>("volume-mark", ignoreReply);

/** Takes the ID of a move. Only the source node has its progress. */
export const moveProgressQuery = new NodeQuery<string, MoveProgress>("volume-move-progress", parseMoveProgress);
/** Takes a list of host paths, and returns the paths that do not exist on the node. */
export const missingPathsQuery = new NodeQuery<readonly string[], readonly string[]>("volume-move-paths", parseStrings);
/** Takes the result of `listExclusivePorts`, and returns the ports on which a process of the node listens. */
export const usedPortsQuery = new NodeQuery<readonly string[], readonly string[]>("volume-move-ports", parseStrings);
/** Returns the names of the given volumes that do not exist on the node, or have been recreated. */
export const missingVolumesQuery = new NodeQuery<readonly VolumeIdentity[], readonly string[]>(
  "volume-move-missing",
  parseStrings,
);
export const outsideDataQuery = new NodeQuery<VolumesQuery, OutsideDataReport>(
  "volume-move-outside-data",
  parseOutsideDataReport,
);
export const fingerprintsQuery = new NodeQuery<VolumesQuery, readonly string[]>(
  "volume-move-fingerprints",
  parseFingerprints,
);

/** Takes the ID of a standby, and returns whether the node still has its copy. */
export const standbyCopyQuery = new NodeQuery<string, boolean>("standby-copy", (json) => json === true);
/** Takes an ID from `VolumeInventory.standbyIds`. */
export const standbyStorageQuery = new NodeQuery<string, StorageReport>("standby-storage", parseStorageReport);
/** Takes a name from `VolumeReport.historyVolumes`. */
export const historyListQuery = new NodeQuery<string, readonly RestorePoint[]>("restore-points", parseRestorePoints);
export const historyExpiryQuery = new NodeQuery<{ readonly volume: string; readonly now: Instant }, void>(
  "restore-point-expiry",
  ignoreReply,
);
/** Takes the names of volumes, and leaves out the volumes that do not exist. */
export const refreshCountsQuery = new NodeQuery<readonly string[], readonly RefreshCount[]>(
  "refresh-counts",
  parseRefreshCounts,
);
/** Takes the name of a volume, and returns the latest modification time of its files, or 0. */
export const lastWriteQuery = new NodeQuery<string, number>("volume-last-write", (json) =>
  typeof json === "number" && Number.isSafeInteger(json) ? json : 0,
);

export const backupJobQuery = new NodeQuery<JobPoll, JobReport>("backupJob", parseJobReport);
/** Returns an empty list if the repository does not exist. Takes no lock. */
export const backupListQuery = new NodeQuery<
  SnapshotQuery,
  { readonly snapshots: readonly Snapshot[] },
  readonly Snapshot[]
>("backupList", parseSnapshotList);
/** Removes the locks of the node's own restic processes that have exited, unless the repository has a valid lock. */
export const backupUnlockQuery = new NodeQuery<RepositoryAccess, void>("backupUnlock", ignoreReply);
/** The leader sends the chunks in order. They may arrive before the job's assignment does. */
export const backupStateQuery = new NodeQuery<StateChunk, void>("backupState", ignoreReply);
export const backupDirectoryQuery = new NodeQuery<DirectoryQuery, DirectoryInfo>("backupDirectory", parseDirectoryInfo);
export const backupFilesQuery = new NodeQuery<FilesQuery, FilesReply>("backupFiles", parseFilesReply);

/** Returns those of the host paths that are local directories with files. */
export const filledPathsQuery = new NodeQuery<readonly string[], readonly string[]>("filled-paths", parseStrings);

export const composeProjectsQuery = new NodeQuery<null, readonly ComposeProject[]>(
  "compose-projects",
  parseComposeProjects,
);
/** Takes the keys of volumes in a compose file. */
export const composeVolumesQuery = new NodeQuery<readonly string[], readonly UnusedComposeVolume[]>(
  "compose-volumes",
  parseUnusedComposeVolumes,
);
export const composeTakeoverQuery = new NodeQuery<TakeoverOperation, readonly string[]>(
  "compose-takeover",
  parseStrings,
);
/** Takes `NodeDescription.listening`. The node removes the released ports from its description, and returns the other ports. */
export const listeningPortsQuery = new NodeQuery<readonly number[], readonly number[], ReadonlySet<unknown>>(
  "listening-ports",
  (json) => new Set([json].flat()),
);
/** The node replies once it has removed the networks that no task needs. */
export const cleanUpQuery = new NodeQuery<null, void>("clean-up", ignoreReply);
