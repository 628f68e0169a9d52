import type { Instant } from "../../base/clock.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { getGeneration } from "../cluster/generation.ts";
import type { HistoryLocation, RestorePointReason } from "../volume/restore-point.ts";
import type { BackupMode } from "./api.ts";
import { findBackupOfEarlierData } from "./earlier-data.ts";
import { completeTag, type LastBackup, type Snapshot } from "./job.ts";
import {
  defaultRetention,
  isProtected,
  type Retention,
  selectRecentScheduled,
  selectRetainedBackups,
} from "./retention.ts";

/*
 * Each backup's metadata is stored in snapshot tags, so that backups can be listed from the repository alone. The
 * cluster state cannot be used for this, because after a disaster the restored state is usually older than the newest
 * backups.
 */

export interface BackupDescription {
  /** The ID of the run that made the backup. */
  readonly id: string;
  readonly clusterId: string;
  /** The number of the cluster's generation. Absent before the cluster's first recovery. */
  readonly generation?: number | undefined;
  /** The service that was backed up. Absent in backups of the cluster state. */
  readonly service?: string;
  readonly slot: number;
  /** The start time of the backup, according to the leader's clock. */
  readonly time: Instant;
  readonly mode?: BackupMode;
  readonly image?: string;
  /** Absent in manual backups, and in backups that 0.1 made, which may be manual. */
  readonly isScheduled?: true;
  /** Set if the backup was made without a retention setting, so that `defaultRetention` may remove it. */
  readonly hasDefaultKeep?: true;
  /** Set if the data may be damaged, because a restore has replaced it, or because the database had crashed. */
  readonly isSuspect?: true;
  /** For a dump: the volumes that the dump command could read. Absent in dumps that 0.1 made. */
  readonly readVolumes?: readonly string[];
}

const scheduledTag = "scheduled";
const defaultKeepTag = "keep=default";
const suspectTag = "suspect";
const readVolumeKey = "read";

/** A backup whose snapshots are all present and committed. */
export interface StoredBackup extends BackupDescription {
  readonly parts: readonly BackupPart[];
  /** Set if the snapshots are on the node of a standby copy, and not in a target. */
  readonly restorePoint?: HistoryLocation & { readonly reason: RestorePointReason };
}

export interface BackupPart {
  readonly snapshot: Snapshot;
  /** The volume's name and its mount path in the container. Absent for a dump and for the cluster state. */
  readonly volume?: string;
  readonly path?: string;
}

/** Returns the tags for one snapshot of a backup that consists of `partCount` snapshots. */
export function formatTags(
  description: BackupDescription,
  { partCount, volume, path }: Omit<BackupPart, "snapshot"> & { readonly partCount: number },
): readonly string[] {
  const { id, clusterId, generation, service, slot, time, mode, image, readVolumes = [] } = description;
  const values = { backup: id, cluster: clusterId, service, slot, mode, image, volume, path, parts: partCount };
  const tags = Object.entries({ ...values, generation, time: new Date(time).toISOString() }).flatMap(([key, value]) =>
    value === undefined ? [] : [formatTag(key, String(value))],
  );
  const readTags = readVolumes.map((name) => formatTag(readVolumeKey, name));
  const flags = [
    description.isScheduled && scheduledTag,
    description.hasDefaultKeep && defaultKeepTag,
    description.isSuspect && suspectTag,
  ];
  return [...tags, ...readTags, ...flags.filter((flag) => flag !== undefined)];
}

/**
 * Returns the tags that select a service's snapshots. Cluster state backups have their own repository and need no
 * filter.
 */
export function getFilterTags(service: string | undefined): readonly string[] {
  return service === undefined ? [] : [formatTag("service", service)];
}

/**
 * Replaces special characters, because restic splits tags at commas. The replacement is harmless, because tag values
 * are only compared and displayed.
 */
function formatTag(key: string, value: string): string {
  return `${key}=${toTagValue(value)}`;
}

export function toTagValue(value: string): string {
  return value.replace(/[^\w.:/@+-]/g, "_").slice(0, 400);
}

function readTag({ tags }: Snapshot, key: string): string | undefined {
  return tags.find((tag) => tag.startsWith(`${key}=`))?.slice(key.length + 1);
}

function readGeneration(snapshot: Snapshot): number {
  return Number(readTag(snapshot, "generation")) || 0;
}

function isCommitted({ tags }: Snapshot): boolean {
  return tags.includes(completeTag);
}

/** Returns the complete backups of a service (or of the cluster state), newest first. */
export function findBackups(snapshots: readonly Snapshot[], service: string | undefined): readonly StoredBackup[] {
  const committedSnapshots = snapshots.filter(
    (snapshot) => isCommitted(snapshot) && readTag(snapshot, "service") === service,
  );
  return [...Map.groupBy(committedSnapshots, (snapshot) => readTag(snapshot, "backup")).values()]
    .flatMap((group) => toBackup(group) ?? [])
    .sort((left, right) => right.time - left.time);
}

const modes: readonly BackupMode[] = ["pause", "stop", "live", "command"];

function toBackup(snapshots: readonly Snapshot[]): StoredBackup | undefined {
  const [first] = snapshots;
  if (first === undefined) return undefined;
  const [id, service, image] = ["backup", "service", "image"].map((key) => readTag(first, key));
  const [time, slot] = [Date.parse(readTag(first, "time") ?? ""), Number(readTag(first, "slot"))];
  const mode = modes.find((candidate) => candidate === readTag(first, "mode"));
  // An interrupted `restic tag` can leave two committed copies of a snapshot.
  const snapshotsByVolume = new Map(snapshots.map((snapshot) => [readTag(snapshot, "volume"), snapshot]));
  const isComplete = snapshotsByVolume.size === Number(readTag(first, "parts"));
  if (id === undefined || Number.isNaN(time) || !Number.isSafeInteger(slot) || !isComplete) return undefined;
  const parts = [...snapshotsByVolume].map(([volume, snapshot]): BackupPart => {
    return volume === undefined ? { snapshot } : { snapshot, volume, path: readTag(snapshot, "path") ?? "" };
  });
  const clusterId = readTag(first, "cluster") ?? "";
  const prefix = `${readVolumeKey}=`;
  const readVolumes = first.tags.flatMap((tag) => (tag.startsWith(prefix) ? [tag.slice(prefix.length)] : []));
  return {
    id,
    clusterId,
    slot,
    time,
    parts,
    ...(readGeneration(first) > 0 && { generation: readGeneration(first) }),
    ...(service && { service }),
    ...(mode && { mode }),
    ...(image && { image }),
    ...(readVolumes.length > 0 && { readVolumes }),
    ...(first.tags.includes(scheduledTag) && { isScheduled: true }),
    ...(first.tags.includes(defaultKeepTag) && { hasDefaultKeep: true }),
    ...(first.tags.includes(suspectTag) && { isSuspect: true }),
  };
}

/** Returns the volumes whose data the backup may contain. */
export function listBackedUpVolumes({ parts, readVolumes = [] }: StoredBackup): readonly string[] {
  return [...parts.flatMap(({ volume }) => volume ?? []), ...readVolumes];
}

export function containsLastBackup(snapshots: readonly Snapshot[], { service, slot, time }: LastBackup): boolean {
  return findBackups(snapshots, service).some((backup) => backup.slot === slot && backup.time >= time);
}

/**
 * How far in the future a backup's timestamp may be. A later timestamp means that the leader's clock was wrong when the
 * backup was made.
 */
const clockToleranceMs = 10 * 60_000;

export function isInFuture(time: Instant, now: Instant): boolean {
  return time > now + clockToleranceMs;
}

/** Omits the backups that a replaced manager made after a newer generation of its cluster had made a backup. */
function omitStrayBackups(backups: readonly StoredBackup[]): readonly StoredBackup[] {
  // The list is sorted by time, so this keeps the oldest backup of each generation.
  const firsts = [...new Map(backups.map((backup) => [`${backup.clusterId}/${backup.generation}`, backup])).values()];
  return backups.filter(
    ({ clusterId, generation = 0, time }) =>
      !firsts.some(
        (first) => first.clusterId === clusterId && (first.generation ?? 0) > generation && first.time <= time,
      ),
  );
}

/** Whether a replaced manager made the backup after the recovery, whose time is its generation number. */
export function isFromReplacedManager(
  { clusterId, generation = 0, time }: StoredBackup,
  cluster: Cluster | undefined,
): boolean {
  const { number } = getGeneration(cluster);
  return clusterId === cluster?.id && generation < number && time > number;
}

/**
 * Returns the newest backup of a replica, from the highest generation of its cluster. A backup with a timestamp in the
 * future has an unknown age, so it is returned only if there is no other backup.
 */
export function findNewestBackup(
  backups: readonly StoredBackup[],
  slot: number,
  now: Instant,
): StoredBackup | undefined {
  const slotBackups = backups.filter((backup) => backup.slot === slot);
  return omitStrayBackups(slotBackups.filter(({ time }) => !isInFuture(time, now)))[0] ?? slotBackups[0];
}

interface PruneOptions {
  readonly clusterId: string;
  readonly generation?: number | undefined;
  readonly service: string | undefined;
  /** Undefined selects `defaultRetention`. */
  readonly keep: Retention | undefined;
  /** The backups that are being read or written by unfinished runs. */
  readonly inUse: ReadonlySet<string>;
  /** Also removes the backups that `isProtected` would keep. */
  readonly includesRecent?: boolean;
  /** Another possible reading of a backup's time. A backup expires only if it has expired by both readings. */
  readonly getAlternativeTime?: (time: Instant) => Instant;
  readonly now: Instant;
}

/**
 * Returns the IDs of the snapshots that have expired or were never committed. Snapshots made by other clusters are
 * always kept. Otherwise, the backups of a new, empty cluster could cause the previous cluster's backups to be deleted.
 * The same applies to the snapshots of newer generations.
 */
export function selectExpiredSnapshots(snapshots: readonly Snapshot[], options: PruneOptions): readonly string[] {
  const { clusterId, generation = 0, service, inUse, getAlternativeTime } = options;
  const serviceSnapshots = snapshots.filter(
    (snapshot) =>
      readTag(snapshot, "cluster") === clusterId &&
      readTag(snapshot, "service") === service &&
      readGeneration(snapshot) <= generation,
  );
  const backups = findBackups(serviceSnapshots, service);
  const alternatives = backups.map((backup) => ({ ...backup, time: getAlternativeTime?.(backup.time) ?? backup.time }));
  const expiredAlternatives = new Set(selectExpiredBackups(alternatives, options).map(({ id }) => id));
  const expiredBackups = selectExpiredBackups(backups, options).filter(({ id }) => expiredAlternatives.has(id));
  const completeIds = new Set(backups.map(({ id }) => id));
  const uncommittedIds = serviceSnapshots.flatMap((snapshot) =>
    isCommitted(snapshot) ? [] : (readTag(snapshot, "backup") ?? []),
  );
  const removedIds = new Set([
    ...expiredBackups.map(({ id }) => id),
    ...uncommittedIds.filter((id) => !completeIds.has(id)),
  ]);
  return serviceSnapshots
    .filter((snapshot) => {
      const id = readTag(snapshot, "backup");
      return id !== undefined && !inUse.has(id) && (removedIds.has(id) || !isCommitted(snapshot));
    })
    .map(({ id }) => id);
}

function selectExpiredBackups(backups: readonly StoredBackup[], options: PruneOptions): readonly StoredBackup[] {
  const { keep = defaultRetention, includesRecent = false, now } = options;
  const candidates = backups.filter(
    ({ time, hasDefaultKeep }) => !isInFuture(time, now) && (options.keep !== undefined || hasDefaultKeep),
  );
  return [...Map.groupBy(candidates, ({ slot }) => slot).values()].flatMap((slotBackups) => {
    // The backups of a replaced manager expire like others, but displace no backup of the live data.
    const ownBackups = omitStrayBackups(slotBackups);
    const retainedBackups = new Set([
      ...[slotBackups, ownBackups].flatMap((some) => [...selectRetainedBackups(some, keep)]),
      ...(includesRecent ? [] : selectRecentScheduled(ownBackups, keep)),
      ownBackups[0] && findBackupOfEarlierData(ownBackups, ownBackups[0], now),
    ]);
    return slotBackups.filter(
      (backup) => !retainedBackups.has(backup) && (includesRecent || !isProtected(backup, now)),
    );
  });
}

/**
 * Returns the service's newest backup. A backup under an earlier name counts too, unless it lacks a part
 * of the service's own backup, as it does for a removed service that only shared one of the volumes. A suspect
 * backup does not count, because a restore would otherwise bring back the damaged data.
 */
export function findDefaultBackup(
  backups: readonly StoredBackup[],
  service: string,
  slot: number,
  now: number,
): StoredBackup | undefined {
  const trusted = backups.filter(({ isSuspect }) => isSuspect !== true);
  const ownBackups = trusted.filter((backup) => backup.service === service);
  const own = findNewestBackup(ownBackups, slot, now);
  const candidates = trusted.filter(({ parts }) =>
    (own?.parts ?? []).every(({ volume }) => parts.some((part) => part.volume === volume)),
  );
  return findNewestBackup(candidates, slot, now);
}
