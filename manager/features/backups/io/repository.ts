import { createHmac } from "node:crypto";
import { abortable } from "../../../../base/io/abortable.ts";
import { withTimeout } from "../../../../base/io/with-timeout.ts";
import type { TargetSettings } from "../../../../model/backup/command.ts";
import type { Snapshot, SnapshotQuery } from "../../../../model/backup/job.ts";
import type { BackupTarget, RepositoryAccess } from "../../../../model/backup/target.ts";
import { backupListQuery } from "../../../../model/parse/node-queries.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import type { ComponentPort, ManagerBackend } from "../../../api/backend.ts";

export interface SnapshotRequest {
  /**
   * Either the name of a stored target or the settings of a new target. Stored targets are passed by name, because
   * non-admin routes cannot read their credentials.
   */
  readonly target: string | TargetSettings;
  readonly path: string;
  readonly tags: readonly string[];
  readonly files?: SnapshotQuery["files"];
  readonly nodeId: NodeId;
}

type RepositoryLocation = Pick<BackupTarget, "url" | "key" | "credentials">;

/**
 * Returns the location and credentials of one repository. The result does not reveal the target's key or the passwords
 * of other repositories.
 */
export function getRepositoryAccess({ url, key, credentials }: RepositoryLocation, path: string): RepositoryAccess {
  return { targetUrl: url, path, password: createHmac("sha256", key).update(path).digest("hex"), credentials };
}

/** This timeout is longer than the node's own timeout, so that the user sees restic's error. */
const listTimeoutMs = 60_000;

/** Lists the snapshots in a repository by running restic on a node. Throws UNAVAILABLE. */
export async function listSnapshots(
  manager: Pick<ManagerBackend, "view" | "queryClientOf">,
  { target, path, tags, files, nodeId }: SnapshotRequest,
  signal: AbortSignal,
): Promise<readonly Snapshot[]> {
  const location = typeof target === "string" ? manager.view().backupTarget(target) : target;
  const client = manager.queryClientOf(nodeId);
  if (location === undefined) throw new SkeinError("UNAVAILABLE", { reason: "the backup target was removed" });
  const query: SnapshotQuery = { repository: getRepositoryAccess(location, path), tags, ...(files && { files }) };
  return await withTimeout(listTimeoutMs, signal, (within) => backupListQuery.send(client, query, within));
}

const maxConcurrentListings = 16;
/** Additional listings for repositories that have none running, so that one stack cannot block another stack's restore. */
const reservedListings = 8;

/**
 * Limits how many restic processes API clients can run at the same time. The limit is needed because even a read-only
 * client can list backups.
 */
export class SnapshotLister {
  readonly #manager: Pick<ManagerBackend, "view" | "queryClientOf">;
  readonly #shutdown: AbortSignal;
  /** The repository path of each running listing. */
  readonly #activePaths: string[] = [];

  constructor(manager: Pick<ManagerBackend, "view" | "queryClientOf">, shutdown: AbortSignal) {
    this.#manager = manager;
    this.#shutdown = shutdown;
  }

  async list(request: SnapshotRequest, signal: AbortSignal): Promise<readonly Snapshot[]> {
    const paths = this.#activePaths;
    const limit = maxConcurrentListings + (paths.includes(request.path) ? 0 : reservedListings);
    if (paths.length >= limit)
      throw new SkeinError("BUSY", { queue: "the queue of backup listings", limit: String(limit) });
    paths.push(request.path);
    // The restic process keeps running if the client disconnects, so it counts toward the limit until the node replies.
    const listing = listSnapshots(this.#manager, request, this.#shutdown).finally(() => {
      paths.splice(paths.indexOf(request.path), 1);
    });
    return await abortable(listing, signal);
  }
}

export function createSnapshotLister(port: ComponentPort): Pick<SnapshotLister, "list"> {
  return new SnapshotLister(port, port.signal);
}
