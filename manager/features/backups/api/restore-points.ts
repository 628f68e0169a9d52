import { getErrorMessage } from "../../../../base/error.ts";
import { withTimeout } from "../../../../base/io/with-timeout.ts";
import type { RunRequest } from "../../../../model/backup/api.ts";
import { findBackupTarget } from "../../../../model/backup/coverage.ts";
import { type StoredBackup, toTagValue } from "../../../../model/backup/stored-backup.ts";
import { getRepositoryPath, restorePointTarget } from "../../../../model/backup/target.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import { historyListQuery } from "../../../../model/parse/node-queries.ts";
import { getServingService } from "../../../../model/release/hold.ts";
import { precondition } from "../../../../model/shared/error.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import { parseHistoryVolume, type RestorePoint } from "../../../../model/volume/restore-point.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import type { Call } from "../../../api/call.ts";
import type { BackupListing } from "./find-backups.ts";

/* Presents the restore points on the standby nodes as the backups of a target. */

const listTimeoutMs = 10_000;

export interface RestorePointListing extends BackupListing {
  /** The reasons why the list may be incomplete. */
  readonly warnings: readonly string[];
}

/** Returns the restore points of the service with this name that the caller may read. The service need not exist. */
export async function listRestorePoints(
  manager: ManagerBackend,
  name: string,
  { caller, signal }: Pick<Call, "caller" | "signal">,
): Promise<RestorePointListing> {
  const view = manager.view();
  const service = view.serviceByName(name);
  const warnings = [...view.standbys()].flatMap(({ serviceId, retiredAt, historyError }) =>
    serviceId === service?.id && retiredAt === undefined ? (historyError ?? []) : [],
  );
  const lists = await Promise.all(
    listHistories(view, name).map(async (history) => {
      const { nodeId, volume } = history;
      const send = (within: AbortSignal) => historyListQuery.send(manager.queryClientOf(nodeId), volume, within);
      const points = await withTimeout(listTimeoutMs, signal, send).catch((error: unknown) => {
        signal.throwIfAborted();
        // A caller without access to the service must not learn that it exists.
        if (service !== undefined || caller.stacks === undefined)
          warnings.push(`failed to list the restore points on ${getNodeName(view, nodeId)}: ${getErrorMessage(error)}`);
        return [];
      });
      return points.map((point) => ({ point, history }));
    }),
  );
  const found = lists
    .flat()
    .filter(({ point: { stack } }) => caller.stacks === undefined || caller.stacks.some((each) => each === stack))
    .sort((left, right) => right.point.capturedAt - left.point.capturedAt);
  return {
    target: { id: restorePointTarget, url: "" },
    repository: getRepositoryPath(name, found[0]?.point.stack),
    backups: found.map(({ point, history }) => toBackup(view, point, history)),
    removedServices: [],
    idsByNode: new Map(),
    unreadNodeIds: [],
    warnings,
  };
}

/** Returns the restore points if the request names one of them, or if the service has no target that has other backups. */
export async function findRequestedPoints(
  manager: ManagerBackend,
  name: string,
  { Target, Backup, From = name }: RunRequest,
  call: Call,
): Promise<BackupListing | undefined> {
  if (Target !== undefined && Target !== restorePointTarget) return undefined;
  const service = manager.view().serviceByName(name);
  const hasNoTarget =
    service !== undefined && findBackupTarget(manager.view(), getServingService(service).spec) === undefined;
  const isOnlySource = Target !== undefined || hasNoTarget;
  if (Backup === undefined && !isOnlySource) return undefined;
  const points = await listRestorePoints(manager, From, call);
  const [warning] = points.warnings;
  if (isOnlySource && points.backups.length === 0 && warning !== undefined) throw precondition(warning);
  return points.backups.some(({ id }) => isOnlySource || id.startsWith(Backup ?? "")) ? points : undefined;
}

interface ReplicaHistory {
  readonly nodeId: NodeId;
  readonly volume: string;
  readonly service: string;
  readonly slot: number;
}

function listHistories(view: View, name: string): readonly ReplicaHistory[] {
  return [...view.nodes()].flatMap(({ id: nodeId }) =>
    (view.volumeReport(nodeId)?.historyVolumes ?? []).flatMap((volume) => {
      const replica = parseHistoryVolume(volume);
      return replica?.service === name ? [{ nodeId, volume, ...replica }] : [];
    }),
  );
}

function toBackup(view: View, point: RestorePoint, { service, slot, ...location }: ReplicaHistory): StoredBackup {
  const { id, capturedAt: time, reason, image, isLive, parts } = point;
  return {
    id,
    clusterId: view.cluster()?.id ?? "",
    generation: view.cluster()?.generation?.number,
    service,
    slot,
    time,
    mode: isLive === true ? "live" : "pause",
    image: toTagValue(image),
    parts: parts.map(({ name, path, snapshotId }) => ({
      snapshot: { id: snapshotId, tags: [] },
      volume: toTagValue(name),
      path: toTagValue(path),
    })),
    restorePoint: { ...location, reason },
  };
}
