import type { Instant } from "../../../../base/clock.ts";
import { getErrorMessage } from "../../../../base/error.ts";
import type { BackupSummary } from "../../../../model/backup/api.ts";
import type { RepositoryFile } from "../../../../model/backup/directory.ts";
import { completeTag, type Snapshot } from "../../../../model/backup/job.ts";
import { type BackupRun, getRunSubject } from "../../../../model/backup/run.ts";
import {
  findBackups,
  findNewestBackup,
  getFilterTags,
  isFromReplacedManager,
  isInFuture,
  listBackedUpVolumes,
  type StoredBackup,
  toTagValue,
} from "../../../../model/backup/stored-backup.ts";
import {
  type BackupTarget,
  getMissingBackupAdvice,
  getRepositoryPath,
  getTargetKind,
} from "../../../../model/backup/target.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { isSafeRepositoryName } from "../../../../model/labels/features/backups.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import { getServingService } from "../../../../model/release/hold.ts";
import type { Service } from "../../../../model/service/service.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import { isLive } from "../../../../model/task/task.ts";
import type { Call } from "../../../api/call.ts";
import { listVisibleServices } from "../../../api/rows.ts";
import { listVolumes, type Replica } from "../../../operations/replica.ts";
import { listSlots } from "../../../operations/slots.ts";
import { findLastNode } from "../../../volume/slot-data.ts";
import { type RepositoryContent, readDirectories } from "./directories.ts";
import { findManagerNode, type ListingBackend, readRepository } from "./repositories.ts";

/* Finds backups in the repositories of a target, including the backups of services that were renamed or removed. */

export interface BackupListing extends Omit<RepositoryContent, "snapshots"> {
  readonly target: Pick<BackupTarget, "id" | "url">;
  readonly repository: string;
  /** Newest first. */
  readonly backups: readonly StoredBackup[];
  /** The services that have backups in the repository, but no longer exist. */
  readonly removedServices: readonly string[];
  /** The backups and dumps of the service's volumes that removed or stopped services have made. Newest first. */
  readonly related?: readonly StoredBackup[];
}

interface BackupQuery {
  readonly target: BackupTarget;
  /** The service that the backups are for. */
  readonly service?: Service | undefined;
  /** The name of the service that made the backups, if it is not `service`. */
  readonly from?: string | undefined;
  /** The node on which the backup will be restored. */
  readonly nodeId?: NodeId;
}

interface Requester {
  readonly caller: Pick<Call["caller"], "stacks">;
  readonly signal: AbortSignal;
}

export async function listClusterBackups(
  manager: ListingBackend,
  target: BackupTarget,
  signal: AbortSignal,
): Promise<BackupListing> {
  const { repository } = getRunSubject(target.id, undefined);
  const { snapshots, ...nodes } = await readSnapshots(manager, { target, repository }, { signal });
  return { target, repository, backups: findBackups(snapshots, undefined), removedServices: [], ...nodes };
}

/**
 * Returns the backups that the service has made, and the backups of its volumes that a removed service of the same stack
 * has made. A rename in a compose file removes the service and creates another.
 */
export async function listServiceBackups(
  manager: ListingBackend,
  query: BackupQuery & { readonly service: Service },
  requester: Requester,
): Promise<BackupListing> {
  const { target, service, from } = query;
  const name = service.spec.Name;
  if (from !== undefined && from !== name) return await listBackupsByName(manager, { ...query, from }, requester);
  const { repository } = getRunSubject(target.id, service);
  const { snapshots, ...nodes } = await readSnapshots(manager, { ...query, repository, name }, requester);
  const view = manager.view();
  const removedServices = listServiceNames(snapshots).filter((other) => !hasService(view, other));
  const volumes = listVolumeNames(view, service);
  const inherited = removedServices
    .flatMap((other) => findBackups(snapshots, other))
    .filter(({ parts }) => parts.some(({ volume }) => volume !== undefined && volumes.includes(volume)));
  const backups = [...findBackups(snapshots, name), ...inherited].sort((left, right) => right.time - left.time);
  const related = listServiceNames(snapshots)
    .filter((other) => other !== name && !hasLiveTasks(view, other))
    .flatMap((other) => findBackups(snapshots, other))
    .filter((backup) => listBackedUpVolumes(backup).some((volume) => volumes.includes(volume)))
    .sort((left, right) => right.time - left.time);
  return { target, repository, backups, removedServices, related, ...nodes };
}

function hasLiveTasks(view: View, name: string): boolean {
  const service = view.serviceByName(name);
  return service !== undefined && [...view.tasksOfService(service.id)].some(isLive);
}

/**
 * Returns a warning if the volumes have a newer backup than the default. Only the user can decide whether that backup is
 * from an earlier name of the service, or from another application that shared a volume.
 */
export function describeNewerBackup(
  { related = [] }: BackupListing,
  selected: StoredBackup,
  now: Instant,
): readonly string[] {
  const newest = findNewestBackup(related, selected.slot, now);
  if (newest === undefined || newest.time <= selected.time || isInFuture(newest.time, now)) return [];
  return [
    `service ${newest.service} made a newer backup of volume ${listBackedUpVolumes(newest).join(", ")} at ${new Date(newest.time).toISOString()}: to use that backup instead, add "--from ${newest.service} --backup ${newest.id}"`,
  ];
}

/** Returns a warning if the default skipped a backup because of its date, since that backup may be the newest. */
export function describeSkippedBackup(
  { backups }: BackupListing,
  selected: StoredBackup,
  now: Instant,
): readonly string[] {
  const skipped = backups.find(({ slot, time }) => slot === selected.slot && isInFuture(time, now));
  if (skipped === undefined || isInFuture(selected.time, now)) return [];
  return [
    `backup ${skipped.id} may be newer, but was skipped because it is dated ${new Date(skipped.time).toISOString()}, which is in the future: check the clock, or add "--backup ${skipped.id}" to use that backup`,
  ];
}

/**
 * Returns the backups that a service with this name has made. The service need not exist. Throws NOT_FOUND if there is
 * no such backup, or if the caller may not read it. The error is the same in both cases.
 */
export async function listBackupsByName(
  manager: ListingBackend,
  query: BackupQuery & { readonly from: string },
  requester: Requester,
): Promise<BackupListing> {
  const { target, from: name } = query;
  for (const repository of listPossibleRepositories(manager.view(), query, requester.caller.stacks)) {
    const { snapshots, ...nodes } = await readSnapshots(manager, { ...query, repository, name }, requester);
    const backups = findBackups(snapshots, name);
    if (backups.length > 0) return { target, repository, backups, removedServices: [], ...nodes };
  }
  throw new SkeinError("NOT_FOUND", { kind: "backups of service", name: `${name} in target ${target.id}` });
}

/** Returns the successful backups in the run history, newest first. */
export function listBackupRuns(view: View): readonly BackupRun[] {
  return [...view.backupRuns()]
    .filter(({ kind, state, service }) => kind === "backup" && state === "complete" && service !== undefined)
    .sort((left, right) => right.number - left.number);
}

export function hasService(view: View, name: string): boolean {
  return listVisibleServices(view).some(({ spec }) => spec.Name === name);
}

/** Returns the nodes that have the backup in their directory. */
export function listHolders({ parts }: StoredBackup, { idsByNode }: BackupListing): readonly NodeId[] {
  return [...idsByNode].flatMap(([nodeId, ids]) => (parts.every(({ snapshot }) => ids.has(snapshot.id)) ? nodeId : []));
}

/** Returns a warning if the listing may be incomplete, because a node's directory could not be read. */
export function describeUnreadNodes(view: View, { target, unreadNodeIds }: BackupListing): string | undefined {
  if (unreadNodeIds.length === 0) return undefined;
  const names = unreadNodeIds.map((id) => getNodeName(view, id)).sort();
  const nodes = `${names.length === 1 ? "node" : "nodes"} ${names.join(", ")}`;
  return `failed to read ${target.url} on ${nodes}, so any backups that are only there are not listed: check "skein node ls"`;
}

/** Returns the likely cause, or the fix, for a recorded backup that the listing lacks. */
export function explainMissingBackups(view: View, listing: BackupListing): string {
  return describeUnreadNodes(view, listing) ?? getMissingBackupAdvice(listing.target.url);
}

/** Returns a message if the listing lacks the last successful backup, for example because a share is not mounted. */
export function describeMissingBackup(
  view: View,
  listing: BackupListing,
  { service, slot }: Replica,
): string | undefined {
  const { target, backups } = listing;
  const schedule = view.backupSchedule(service.id);
  const time = schedule?.target === target.id ? schedule.slots[slot]?.lastGoodAt : undefined;
  if (time === undefined || backups.some((backup) => backup.slot === slot && backup.time >= time)) return undefined;
  const subject = `the last good backup of ${service.spec.Name}.${slot}, from ${new Date(time).toISOString()}`;
  return `${subject}, is missing from target ${target.id}: ${explainMissingBackups(view, listing)}`;
}

export function toBackupSummary(view: View, backup: StoredBackup, listing: BackupListing): BackupSummary {
  const { target, repository, idsByNode } = listing;
  const hostnames = listHolders(backup, listing).map((nodeId) => getNodeName(view, nodeId));
  const { id, service, slot, time, mode, image, parts, restorePoint } = backup;
  return {
    ID: id,
    ...(service !== undefined && { Service: service }),
    Slot: slot,
    Target: target.id,
    Repository: `${target.url}/${repository}`,
    ...(hostnames.length > 0 && hostnames.length < idsByNode.size && { Hostnames: hostnames.sort() }),
    ...(restorePoint && {
      Repository: restorePoint.volume,
      RestorePoint: restorePoint.reason,
      Hostnames: [getNodeName(view, restorePoint.nodeId)],
    }),
    ...(isFromReplacedManager(backup, view.cluster()) && { IsFromReplacedManager: true }),
    CreatedAt: new Date(time).toISOString(),
    ...(mode && { Mode: mode }),
    ...(image !== undefined && { Image: image }),
    Snapshots: parts.map(({ snapshot, volume }) => ({
      ID: snapshot.id,
      ...(volume !== undefined && { Volume: volume }),
    })),
  };
}

/**
 * Returns the repositories that the caller may read and that can contain the backups, the most likely first. The stack
 * of a removed service is unknown once its runs have left the history, but the service's name begins with it.
 */
function listPossibleRepositories(
  view: View,
  { service, from }: BackupQuery & { readonly from: string },
  stacks: readonly string[] | undefined,
): readonly string[] {
  if (!isSafeRepositoryName(from)) return [];
  const services = [
    ...listVisibleServices(view).filter(({ spec }) => spec.Name === from),
    ...(service ? [service] : []),
  ];
  const prefixes = [...from.matchAll(/_/g)].map(({ index }) => from.slice(0, index));
  const repositories = new Set([
    ...listBackupRuns(view).flatMap((run) => (run.service?.name === from ? [run.repository] : [])),
    ...services.map((each) => getRunSubject("", each).repository),
    ...[...prefixes, undefined].map((stack) => getRepositoryPath(from, stack)),
  ]);
  const granted = stacks?.map((stack) => getRepositoryPath(from, stack));
  return [...repositories].filter(
    (path) => isSafeRepositoryName(path.slice(path.indexOf("/") + 1)) && (granted?.includes(path) ?? true),
  );
}

function listServiceNames(snapshots: readonly Snapshot[]): readonly string[] {
  return [...new Set(snapshots.flatMap(({ tags }) => tags.flatMap((tag) => /^service=(.+)$/.exec(tag)?.[1] ?? [])))];
}

function listVolumeNames(view: View, row: Service): readonly string[] {
  const service = getServingService(row);
  return [...new Set([1, ...listSlots(view, service)])].flatMap((slot) => {
    const nodeId = findLastNode(view, { service, slot }) ?? ("node" as NodeId); // The placeholder matches no name that depends on the node.
    return listVolumes(view, { service, slot }, nodeId).map(({ name }) => toTagValue(name));
  });
}

interface RepositoryQuery extends BackupQuery {
  readonly repository: string;
  /** Absent for the cluster state. */
  readonly name?: string;
}

/** Only managers run restic for a listing, so that a request to list backups sends no credentials to a worker. */
async function readSnapshots(
  manager: ListingBackend,
  { target, service, repository: path, name, nodeId: destination }: RepositoryQuery,
  { signal }: Pick<Requester, "signal">,
): Promise<RepositoryContent> {
  const list = async (nodeId: NodeId, files?: readonly RepositoryFile[]) => {
    const request = { target: target.id, path, nodeId, ...(files && { files }) };
    try {
      return await readRepository(manager, { ...request, tags: [completeTag] }, signal);
    } catch (error) {
      // A stack may have more snapshots than one reply can hold.
      if (!/reply is too large|a list of at most/.test(getErrorMessage(error))) throw error;
      return await readRepository(manager, { ...request, tags: getFilterTags(name) }, signal);
    }
  };
  if (getTargetKind(target.url) !== "directory")
    return { snapshots: await list(findManagerNode(manager)), idsByNode: new Map(), unreadNodeIds: [] };
  const view = manager.view();
  const replicas = service
    ? listSlots(view, service).map((slot) => ({ service: getServingService(service), slot }))
    : [];
  const nodeIds = [destination, ...replicas.map((replica) => findLastNode(view, replica))].flatMap((id) => id ?? []);
  return await readDirectories(manager, { target, path, nodeIds, list, signal });
}
