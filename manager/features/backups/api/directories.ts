import { getErrorMessage } from "../../../../base/error.ts";
import { withTimeout } from "../../../../base/io/with-timeout.ts";
import type { FilesQuery, FilesReply, RepositoryFile, StorageByNode } from "../../../../model/backup/directory.ts";
import type { Snapshot } from "../../../../model/backup/job.ts";
import { type BackupTarget, getTargetKind } from "../../../../model/backup/target.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import type { NodeQuery } from "../../../../model/node/query.ts";
import { backupDirectoryQuery, backupFilesQuery } from "../../../../model/parse/node-queries.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { asId, type NodeId } from "../../../../model/shared/id.ts";
import { getStorageByNode, maxRecordedNodes } from "../known-repositories.ts";
import { findManagerNode, type ListingBackend } from "./repositories.ts";

/* Reads a directory target on several nodes, because each node may have its own directory at that path. */

const inspectTimeoutMs = 10_000;
const transferTimeoutMs = 45_000;
const maxPages = 20;

/** Returns what each connected node finds at the path of a new target. Omits the nodes that lack the directory. */
export async function inspectDirectories(
  manager: ListingBackend,
  targetUrl: string,
  signal: AbortSignal,
): Promise<StorageByNode> {
  if (getTargetKind(targetUrl) !== "directory") return {};
  const nodeIds = [...manager.view().nodes()].map(({ id }) => id).slice(0, maxRecordedNodes);
  const replies = await queryNodes(manager, nodeIds, {
    query: backupDirectoryQuery,
    request: { targetUrl },
    signal,
  });
  return Object.fromEntries([...replies].map(([nodeId, directory]) => [nodeId, { directory, repositories: [] }]));
}

export interface RepositoryContent {
  readonly snapshots: readonly Snapshot[];
  /** For each node that has replied, the IDs of the snapshots in its directory. */
  readonly idsByNode: ReadonlyMap<NodeId, ReadonlySet<string>>;
  /** The nodes that have stored backups in a directory that could not be read through any node. */
  readonly unreadNodeIds: readonly NodeId[];
}

interface DirectoryRead {
  readonly target: BackupTarget;
  readonly path: string;
  /** The nodes to query, in addition to those that the target records. */
  readonly nodeIds: readonly NodeId[];
  /** Runs restic on the node, with the repository's password. If `files` is set, restic reads only these files. */
  readonly list: (nodeId: NodeId, files?: readonly RepositoryFile[]) => Promise<readonly Snapshot[]>;
  readonly signal: AbortSignal;
}

/**
 * Lists the snapshots in the directories of all nodes. The nodes send the encrypted files, and a manager decrypts them,
 * so that no worker needs the password. A directory that cannot be read is an error only if no snapshot was found.
 */
export async function readDirectories(manager: ListingBackend, read: DirectoryRead): Promise<RepositoryContent> {
  const { target, path, list, signal } = read;
  const managerId = findManagerNode(manager);
  const history = [...manager.view().backupRuns()]
    .filter((run) => run.target === target.id && run.repository === path)
    .filter(({ kind, state }) => kind === "backup" && state === "complete")
    .sort((left, right) => left.number - right.number);
  const lastRunIds = new Map(
    history.flatMap(({ id, nodeId }) => (nodeId === undefined ? [] : [[nodeId, id] as const])),
  );
  const recordedIds = Object.keys(target.nodes ?? {}).map((id) => asId<"node">(id));
  const query: FilesQuery = { targetUrl: target.url, path };
  const replies = await queryNodes(manager, [managerId, ...read.nodeIds, ...lastRunIds.keys(), ...recordedIds], {
    query: backupFilesQuery,
    request: query,
    signal,
  });
  const snapshots = new Map<string, Snapshot>();
  const idsByNode = new Map<NodeId, ReadonlySet<string>>();
  const errors: unknown[] = [];
  const add = async (nodeIds: readonly NodeId[], listing: Promise<readonly Snapshot[]>): Promise<void> => {
    try {
      const found = await listing;
      for (const snapshot of found) snapshots.set(snapshot.id, snapshot);
      for (const nodeId of nodeIds) idsByNode.set(nodeId, new Set(found.map(({ id }) => id)));
    } catch (error) {
      signal.throwIfAborted();
      errors.push(error);
    }
  };
  const listFiles = async (nodeId: NodeId): Promise<readonly Snapshot[]> => {
    const pages: (readonly Snapshot[])[] = [];
    for (let offset: number | undefined = 0; offset !== undefined; ) {
      if (pages.length === maxPages)
        throw new SkeinError("UNKNOWN", { reason: `repository ${path} has too many snapshots` });
      const reply = await fetchFiles(manager, nodeId, { ...query, offset }, signal);
      pages.push(await list(managerId, reply.files));
      offset = reply.nextOffset;
    }
    return pages.flat();
  };
  for (const [fingerprint, nodeIds] of Map.groupBy(replies.keys(), (id) => replies.get(id)?.fingerprint)) {
    const [nodeId = managerId] = nodeIds;
    if (fingerprint === undefined) for (const id of nodeIds) idsByNode.set(id, new Set());
    else await add(nodeIds, nodeId === managerId ? list(nodeId) : listFiles(nodeId));
  }
  // restic waits longer for slow storage, and explains a failure.
  if (!replies.has(managerId)) await add([], list(managerId));
  const hasLastBackup = (nodeId: NodeId): boolean =>
    [...snapshots.values()].some(({ tags }) => tags.includes(`backup=${lastRunIds.get(nodeId)}`));
  if (snapshots.size === 0 && errors.length > 0) throw errors[0];
  const unreadNodeIds = listUnreadNodes(manager.view(), read, idsByNode).filter((id) => !hasLastBackup(id));
  return { snapshots: [...snapshots.values()], idsByNode, unreadNodeIds };
}

/** Omits the nodes that have left the cluster, because a warning about such a node would never end. */
function listUnreadNodes(
  view: View,
  { target, path }: DirectoryRead,
  idsByNode: RepositoryContent["idsByNode"],
): readonly NodeId[] {
  const nodes = getStorageByNode(view, target.id);
  const readIds = [...idsByNode].flatMap(([id, snapshots]) => (snapshots.size > 0 ? [nodes[id]?.directory.id] : []));
  return Object.entries(nodes)
    .filter(([, { repositories }]) => repositories.includes(path))
    .filter(([, { directory }]) => directory.id === undefined || !readIds.includes(directory.id))
    .map(([id]) => asId<"node">(id))
    .filter((id) => !idsByNode.has(id) && view.node(id) !== undefined);
}

async function fetchFiles(
  manager: ListingBackend,
  nodeId: NodeId,
  query: FilesQuery,
  signal: AbortSignal,
): Promise<FilesReply> {
  try {
    const client = manager.queryClientOf(nodeId);
    return await withTimeout(transferTimeoutMs, signal, (within) => backupFilesQuery.send(client, query, within));
  } catch (error) {
    const subject = `${query.targetUrl} on node ${getNodeName(manager.view(), nodeId)}`;
    throw new SkeinError("UNKNOWN", { reason: `failed to read ${subject}: ${getErrorMessage(error)}` });
  }
}

interface Broadcast<Request, Reply> {
  readonly query: NodeQuery<Request, Reply>;
  readonly request: Request;
  readonly signal: AbortSignal;
}

/** Returns the replies in the order of `nodeIds`. Omits the nodes that fail or do not reply in time. */
async function queryNodes<Request, Reply>(
  manager: ListingBackend,
  nodeIds: readonly NodeId[],
  { query, request, signal }: Broadcast<Request, Reply>,
): Promise<ReadonlyMap<NodeId, Reply>> {
  const results = await Promise.allSettled(
    [...new Set(nodeIds)].map(async (nodeId) => {
      const client = manager.queryClientOf(nodeId);
      if (!query.isSupportedBy(client)) return [];
      const reply = await withTimeout(inspectTimeoutMs, signal, (within) => query.send(client, request, within));
      return [[nodeId, reply] as const];
    }),
  );
  signal.throwIfAborted();
  return new Map(results.flatMap((result) => (result.status === "fulfilled" ? result.value : [])));
}
