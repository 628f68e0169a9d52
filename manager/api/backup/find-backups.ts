import { getErrorMessage, SkeinError } from "../../../base/error.ts";
import type { NodeId } from "../../../base/id.ts";
import type { BackupSummary } from "../../../model/backup/api.ts";
import { completeTag, type Snapshot } from "../../../model/backup/job.ts";
import { backupLabel, isSafeRepositoryName } from "../../../model/backup/policy.ts";
import { type BackupRun, getRunSubject } from "../../../model/backup/run.ts";
import { findBackups, getFilterTags, type StoredBackup, toTagValue } from "../../../model/backup/stored-backup.ts";
import { type BackupTarget, getRepositoryPath, getTargetKind } from "../../../model/backup/target.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { findLastNode, listVolumes } from "../../backup/replica.ts";
import { listSlots } from "../../backup/slots.ts";
import type { ManagerBackend } from "../backend.ts";
import type { Call } from "../call.ts";
import { listVisibleServices } from "../rows.ts";
import { findManagerNode, readRepository, supportsBackups } from "./repositories.ts";

/* Finds backups in the repositories of a target, including the backups of services that were renamed or removed. */

export interface BackupListing {
  readonly target: BackupTarget;
  readonly repository: string;
  /** Newest first. */
  readonly backups: readonly StoredBackup[];
  /** The services that have backups in the repository, but no longer exist. */
  readonly removedServices: readonly string[];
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

type Requester = Pick<Call, "caller" | "signal">;

export async function listClusterBackups(
  manager: ManagerBackend,
  target: BackupTarget,
  signal: AbortSignal,
): Promise<BackupListing> {
  const { repository } = getRunSubject(target.id, undefined);
  const query = { target: target.id, path: repository, tags: [], nodeId: findManagerNode(manager) };
  const backups = findBackups(await readRepository(manager, query, signal), undefined);
  return { target, repository, backups, removedServices: [] };
}

/**
 * Returns the backups that the service has made, and the backups of its volumes that a removed service of the same stack
 * has made. A rename in a compose file removes the service and creates another.
 */
export async function listServiceBackups(
  manager: ManagerBackend,
  query: BackupQuery & { readonly service: Service },
  requester: Requester,
): Promise<BackupListing> {
  const { target, service, from } = query;
  const name = service.spec.Name;
  if (from !== undefined && from !== name) return await listBackupsByName(manager, { ...query, from }, requester);
  const { repository } = getRunSubject(target.id, service);
  const snapshots = await readSnapshots(manager, { ...query, repository, name }, requester);
  const view = manager.view();
  const removedServices = listServiceNames(snapshots).filter((other) => !hasService(view, other));
  const volumes = listVolumeNames(view, service);
  const inherited = removedServices
    .flatMap((other) => findBackups(snapshots, other))
    .filter(({ parts }) => parts.some(({ volume }) => volume !== undefined && volumes.includes(volume)));
  const backups = [...findBackups(snapshots, name), ...inherited].sort((left, right) => right.time - left.time);
  return { target, repository, backups, removedServices };
}

/**
 * Returns the backups that a service with this name has made. The service need not exist. Throws NOT_FOUND if there is
 * no such backup, or if the caller may not read it. The error is the same in both cases.
 */
export async function listBackupsByName(
  manager: ManagerBackend,
  query: BackupQuery & { readonly from: string },
  requester: Requester,
): Promise<BackupListing> {
  const { target, from: name } = query;
  for (const repository of listPossibleRepositories(manager.view(), query, requester.caller.stacks)) {
    const backups = findBackups(await readSnapshots(manager, { ...query, repository, name }, requester), name);
    if (backups.length > 0) return { target, repository, backups, removedServices: [] };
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

export function toBackupSummary(backup: StoredBackup, { target, repository }: BackupListing): BackupSummary {
  const { id, service, slot, time, mode, image, parts } = backup;
  return {
    ID: id,
    ...(service !== undefined && { Service: service }),
    Slot: slot,
    Target: target.id,
    Repository: `${target.url}/${repository}`,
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
  readonly name: string;
}

/**
 * Reads the repository on a manager, so that a request to list backups sends no credentials to a worker. The exception
 * is a directory target whose backups the manager cannot see, because the directory is local to each node. Such a target
 * has no credentials, and the worker receives only the password of this repository.
 */
async function readSnapshots(manager: ManagerBackend, query: RepositoryQuery, { caller, signal }: Requester) {
  const { target, repository: path, name } = query;
  const read = async (nodeId: NodeId) => {
    const request = { target: target.id, path, nodeId };
    try {
      return await readRepository(manager, { ...request, tags: [completeTag] }, signal);
    } catch (error) {
      // A stack may have more snapshots than one reply can hold.
      if (!/reply is too large|a list of at most/.test(getErrorMessage(error))) throw error;
      return await readRepository(manager, { ...request, tags: getFilterTags(name) }, signal);
    }
  };
  const view = manager.view();
  const lastRun = listBackupRuns(view).find(
    (run) => run.target === target.id && run.repository === path && run.service?.name === name,
  );
  // A viewer can reach only the node that has already received the password for a backup.
  const localNodeId = (caller.role === "view" ? undefined : findOwnNode(view, query)) ?? lastRun?.nodeId;
  if (getTargetKind(target.url) !== "directory" || localNodeId === undefined || !supportsBackups(manager, localNodeId))
    return await read(findManagerNode(manager));
  if (manager.managerStates().has(localNodeId)) return await read(localNodeId);
  try {
    const snapshots = await read(findManagerNode(manager));
    if (findBackups(snapshots, name).some(({ id }) => lastRun === undefined || id === lastRun.id)) return snapshots;
  } catch (error) {
    if (signal.aborted) throw error; // Otherwise continue, because the directory need not exist on the manager.
  }
  return await read(localNodeId);
}

/** Returns the node that restores the backup, or the node on which the service's backups write to the repository. */
function findOwnNode(view: View, { target, service, repository, nodeId }: RepositoryQuery): NodeId | undefined {
  if (service === undefined || getRunSubject(target.id, service).repository !== repository) return undefined;
  if (nodeId !== undefined || service.spec.Labels[backupLabel.to] !== target.id) return nodeId;
  return findLastNode(view, { service: getServingService(service), slot: listSlots(view, service)[0] ?? 1 });
}
