import type { DirectoryInfo, NodeStorage, StorageByNode } from "../../../model/backup/directory.ts";
import type { LastBackup, RepositoryExpectation } from "../../../model/backup/job.ts";
import { type BackupRun, type BackupSchedule, getScheduleId, type RunSubject } from "../../../model/backup/run.ts";
import { clusterRepositoryPath, getRepositoryPath, getTargetKind } from "../../../model/backup/target.ts";
import type { View } from "../../../model/cluster/view.ts";
import { asId, type NodeId } from "../../../model/shared/id.ts";
import { listGoodRuns } from "./control/runs.ts";

/* What the cluster state records about the content of a backup target. */

/** Selects every repository of a target. No repository has this path. */
export const allRepositories = "all";
/** Each path that the node checks costs a restic process. */
const maxSiblings = 5;
/** Limits the size of a target's row in a cluster that keeps replacing its nodes. */
export const maxRecordedNodes = 100;

/** Returns the paths of the repositories that have received a backup. */
export function listKnownRepositories(view: View, target: string): readonly string[] {
  const stored = view.backupTarget(target)?.repositories ?? [];
  const backedUp = listSchedules(view, target)
    .filter(({ slots }) => Object.values(slots).some(({ lastGoodAt }) => lastGoodAt !== undefined))
    .flatMap((schedule) => getScheduleRepository(view, schedule) ?? []);
  return [...new Set([...stored, ...backedUp])];
}

/** Returns what each node has stored in a directory target. */
export function getStorageByNode(view: View, target: string): StorageByNode {
  return view.backupTarget(target)?.nodes ?? {};
}

/** Returns one ready node for each separate directory that contains the repository. */
export function listDirectoryNodes(view: View, { target, repository }: RunSubject): readonly NodeId[] {
  const holders = Object.entries(getStorageByNode(view, target))
    .filter(([, { repositories, directory }]) => repositories.includes(repository) && directory.id !== undefined)
    .map(([id, { directory }]) => [directory.id, asId<"node">(id)] as const)
    .filter(([, nodeId]) => view.node(nodeId)?.status.state === "ready");
  return [...new Map(holders).values()];
}

/** Whether the directory is on a disk of the node. A mount that other nodes use too is a share, whatever its type. */
export function isLocalDirectory(nodes: StorageByNode, nodeId: string, directory: DirectoryInfo): boolean {
  if (directory.mountPoint === undefined) return true;
  if (directory.isNetwork === true || directory.id === undefined) return false;
  const others = Object.entries(nodes).flatMap(([id, storage]) => (id === nodeId ? [] : storage.directory));
  const mayBeSame = ({ id, mountPoint }: DirectoryInfo): boolean =>
    id === directory.id || (id === undefined && mountPoint !== undefined);
  return others.length > 0 && !others.some(mayBeSame);
}

/** Returns the paths of the repositories that the cluster state and the current services are backed up to. */
export function listUsedRepositories(view: View, target: string): readonly string[] {
  const paths = listSchedules(view, target).flatMap((schedule) => getScheduleRepository(view, schedule) ?? []);
  return [...new Set([clusterRepositoryPath, ...paths])];
}

export function getScheduleRepository(view: View, { id, target, stack }: BackupSchedule): string | undefined {
  if (id === getScheduleId(undefined, target)) return clusterRepositoryPath;
  const service = view.service(asId(id));
  return service && getRepositoryPath(service.spec.Name, stack);
}

export function getRepositoryExpectation(view: View, run: BackupRun): RepositoryExpectation {
  const { target, repository } = run;
  if (view.backupTarget(target)?.creatableRepositories?.includes(repository) === true) return { target };
  const schedule = view.backupSchedule(getScheduleId(run.service?.id, target));
  if (schedule?.target === target && schedule.slots[run.slot]?.mayCreateRepository === true) return { target };
  const known = listKnownRepositories(view, target);
  const { url = "", allowsLocal = false } = view.backupTarget(target) ?? {};
  const nodes = getTargetKind(url) === "directory" ? getStorageByNode(view, target) : undefined;
  const expected = nodes === undefined ? known : listExpectedRepositories(nodes, run, known);
  const lastRun = listGoodRuns(view, target).findLast(
    ({ service, slot }) => service?.id === run.service?.id && slot === run.slot,
  );
  // With a directory on each node, the previous backup stays behind when a replica moves.
  const isLeftBehind = allowsLocal
    ? lastRun?.nodeId !== run.nodeId
    : nodes !== undefined && isOnOtherDisks(nodes, run, lastRun?.nodeId);
  const lastBackup = isLeftBehind ? undefined : findLastBackup(view, run);
  const common = { target, ...(lastBackup && { lastBackup }) };
  if (expected.includes(repository)) return { ...common, exists: true };
  // Prefer the repositories that are still in use, because an admin may have deleted those of removed stacks.
  const used = listUsedRepositories(view, target).filter((path) => expected.includes(path));
  const siblings = [...new Set([...used, ...expected.toReversed()])].slice(0, maxSiblings);
  if (nodes === undefined) return { ...common, siblings };
  const holders = Object.values(nodes).filter(({ repositories }) => repositories.includes(repository));
  const directoryIds = [...new Set(holders.flatMap(({ directory }) => directory.id ?? []))];
  const mountPoint = allowsLocal
    ? undefined
    : (findExpectedMount(nodes, run.nodeId ?? "") ?? findConventionalMount(url, nodes, known));
  return { ...common, siblings, directoryIds, ...(mountPoint !== undefined && { mountPoint }) };
}

/**
 * Whether the previous backup is in another node's own directory. If the history no longer shows which node has made
 * that backup, it may have been any node that has the repository.
 */
function isOnOtherDisks(nodes: StorageByNode, run: BackupRun, lastNodeId: NodeId | undefined): boolean {
  const ownId = nodes[run.nodeId ?? ""]?.directory.id;
  const holders = Object.entries(nodes).filter(([id, { repositories }]) =>
    lastNodeId === undefined ? repositories.includes(run.repository) : id === lastNodeId,
  );
  return (
    holders.length > 0 &&
    holders.every(
      ([id, { directory }]) =>
        id !== run.nodeId &&
        directory.id !== undefined &&
        directory.id !== ownId &&
        isLocalDirectory(nodes, id, directory),
    )
  );
}

/** Returns the repositories that must be in the directory of the run's node. */
function listExpectedRepositories(nodes: StorageByNode, run: BackupRun, known: readonly string[]): readonly string[] {
  const own = nodes[run.nodeId ?? ""];
  const isSameDirectory = (other: NodeStorage): boolean =>
    other === own || (other.directory.id !== undefined && other.directory.id === own?.directory.id);
  return known.filter((path) => {
    const holders = Object.values(nodes).filter(({ repositories }) => repositories.includes(path));
    // If the history no longer shows which node has made the backups, it may have been this node.
    return holders.some(isSameDirectory) || (holders.length === 0 && path === run.repository);
  });
}

/** Returns the mount point that the node has had before, or that a node needs judging by the other nodes. */
function findExpectedMount(nodes: StorageByNode, nodeId: string): string | undefined {
  const { directory, repositories = [] } = nodes[nodeId] ?? {};
  if (directory?.mountPoint !== undefined || repositories.length > 0) return directory?.mountPoint;
  const others = Object.entries(nodes).flatMap(([id, storage]) => (id === nodeId ? [] : storage.directory));
  const mounts = others.filter(({ mountPoint }) => mountPoint !== undefined);
  const share = mounts.find(
    ({ id, isNetwork }) =>
      isNetwork === true || mounts.filter((other) => id !== undefined && other.id === id).length > 1,
  );
  return (share ?? (mounts.length === others.length ? mounts[0] : undefined))?.mountPoint;
}

/**
 * A share that no node has ever mounted looks like any local directory, unless its path is reserved for mounts. A
 * target that has received backups without a mount keeps working.
 */
function findConventionalMount(url: string, nodes: StorageByNode, known: readonly string[]): string | undefined {
  const holders = Object.values(nodes).filter(({ repositories }) => repositories.length > 0);
  const hasUsedOnlyMounts =
    holders.length === 0 ? known.length === 0 : holders.every(({ directory }) => directory.mountPoint !== undefined);
  return hasUsedOnlyMounts ? /^\/(mnt|media|net|nfs)(?=\/|$)/.exec(url)?.[0] : undefined;
}

/** Returns the replica's last successful backup, if that backup is in the run's repository. */
export function findLastBackup(view: View, { service, target, repository, slot }: BackupRun): LastBackup | undefined {
  const schedule = view.backupSchedule(getScheduleId(service?.id, target));
  if (schedule?.target !== target || getScheduleRepository(view, schedule) !== repository) return undefined;
  const time = schedule.slots[slot]?.lastGoodAt;
  return time === undefined ? undefined : { ...(service && { service: service.name }), slot, time };
}

function listSchedules(view: View, target: string): readonly BackupSchedule[] {
  const ids = [getScheduleId(undefined, target), ...[...view.services()].map(({ id }) => id)];
  return ids.flatMap((id) => view.backupSchedule(id) ?? []).filter((schedule) => schedule.target === target);
}
