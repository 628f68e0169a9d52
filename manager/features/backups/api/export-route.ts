import { once } from "node:events";
import { posix } from "node:path";
import { backupExportChannel, type ExportRequest } from "../../../../model/backup/export.ts";
import {
  type BackupPart,
  findDefaultBackup,
  listBackedUpVolumes,
  type StoredBackup,
  toTagValue,
} from "../../../../model/backup/stored-backup.ts";
import type { RepositoryAccess } from "../../../../model/backup/target.ts";
import { getServingService } from "../../../../model/release/hold.ts";
import type { Mount } from "../../../../model/service/spec.ts";
import { badRequest, precondition } from "../../../../model/shared/error.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import { isWithin } from "../../../../model/volume/data-mount.ts";
import type { ComponentPort, ManagerBackend } from "../../../api/backend.ts";
import type { ApiResponse, Call } from "../../../api/call.ts";
import { findByIdOrName } from "../../../api/find.ts";
import { parseLenientBoolean } from "../../../api/http/query.ts";
import { requireContinuedData } from "../earlier-data.ts";
import { getRepositoryAccess } from "../io/repository.ts";
import { describeOtherTargets } from "../previous-targets.ts";
import { type BackupListing, listHolders } from "./find-backups.ts";
import { findManagerNode, findTarget, submitWithTimeout } from "./repositories.ts";
import { findRequestedPoints } from "./restore-points.ts";
import { listBackupsOf } from "./status-routes.ts";

export async function handleExport(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const { query, signal } = call;
  const [key, targetName, path] = ["service", "target", "path"].map((name) => query.get(name) ?? undefined);
  if (key === undefined) throw badRequest("service is required");
  if (path !== undefined && !/^\/[^\0]{0,4095}$/.test(path))
    throw badRequest("path must be an absolute path in the container, such as /data/file");
  const selection = {
    ...(query.has("backup") && { Backup: query.get("backup") ?? "" }),
    ...(targetName && { Target: targetName }),
  };
  const points = await findRequestedPoints(manager, key, selection, call);
  const listing = points ?? (await listBackupsOf(manager, { key, targetName }, call));
  const otherTargets = listing.backups.length === 0 && describeOtherTargets(manager.view(), key, listing.target.id);
  if (otherTargets) throw precondition(`target ${listing.target.id} has no backup of ${key}: ${otherTargets}`);
  const backup = selectBackup(listing, key, query, manager.now());
  const { id: backupId, service = key } = backup;
  const row = manager.view().serviceByName(service);
  const mounts = (row && getServingService(row).spec.TaskTemplate.ContainerSpec.Mounts) ?? [];
  const { part, ...location } = selectPart(backup, path, mounts, parseLenientBoolean(query, "oneVolume"));
  const volumes = part.volume === undefined ? listBackedUpVolumes(backup) : [part.volume];
  const { target, repository } = listing;
  const command = { kind: "exportBackup", id: target.id, repository, service, backupId, volumes } as const;
  await submitWithTimeout(manager, { ...command, ...(path !== undefined && { path }) }, signal);
  const { nodeId, source } = selectSource(manager, listing, backup);
  const body: ExportRequest = { source, snapshotId: part.snapshot.id, ...location };
  const stream = await manager.openChannel(nodeId, { kind: backupExportChannel, body }, signal);
  // The node's error can become the response only until the headers are sent.
  if (stream.errored !== null) throw stream.errored;
  await once(stream, "readable", { signal });
  return { status: 200, headers: { "content-type": "application/octet-stream" }, body: stream };
}

function selectSource(
  manager: ManagerBackend,
  listing: BackupListing,
  backup: StoredBackup,
): { readonly nodeId: NodeId; readonly source: ExportRequest["source"] } {
  const { restorePoint } = backup;
  if (restorePoint !== undefined) return { nodeId: restorePoint.nodeId, source: restorePoint };
  // A worker receives the password only if the backup is on its own disk. That worker has made the backup.
  const [managerId, holders] = [findManagerNode(manager), listHolders(backup, listing)];
  const nodeId = holders.includes(managerId) ? managerId : (holders[0] ?? managerId);
  return { nodeId, source: manager.getComponent(createAccessReader)(listing.target.id, listing.repository) };
}

/** The view of a caller who is not an admin has no credentials. */
function createAccessReader(port: ComponentPort): (target: string, path: string) => RepositoryAccess {
  return (target, path) => getRepositoryAccess(findTarget(port.view(), target), path);
}

function selectBackup({ backups }: BackupListing, name: string, query: URLSearchParams, now: number): StoredBackup {
  const [key, requestedSlot] = [query.get("backup"), query.get("slot")];
  if (requestedSlot !== null && !/^\d{1,9}$/.test(requestedSlot)) throw badRequest("slot must be a replica number");
  const rows = backups.filter(({ slot }) => requestedSlot === null || slot === Number(requestedSlot));
  if (key !== null) return findByIdOrName(key, { kind: "backup", rows, id: ({ id }) => id, name: () => undefined });
  const slots = [...new Set(rows.map(({ slot }) => slot))];
  if (slots.length > 1)
    throw precondition(`service ${name} has backups of ${slots.length} replicas: specify --slot or --backup`);
  const backup = findDefaultBackup(rows, name, slots[0] ?? 1, now);
  if (backup !== undefined) {
    requireContinuedData(rows, backup, { command: `skein backup export ${name}`, now });
    return backup;
  }
  throw precondition(
    `the target has no complete backup of ${name}${requestedSlot === null ? "" : `.${requestedSlot}`}`,
  );
}

/**
 * Returns the snapshot that has a path of the container, and the path in that snapshot's volume. An archive has the
 * files of one snapshot, so the caller must accept that it lacks the volumes below the path.
 */
export function selectPart(
  { id, parts }: StoredBackup,
  requested: string | undefined,
  mounts: readonly Mount[],
  omitsNestedVolumes = false,
): { readonly part: BackupPart; readonly path?: string } {
  const dump = parts.find(({ volume }) => volume === undefined);
  if (dump !== undefined && requested !== undefined) throw precondition(`backup ${id} is a dump: omit the path`);
  if (dump !== undefined) return { part: dump };
  const [only] = parts;
  if (requested === undefined && only !== undefined && parts.length === 1) return { part: only, path: "" };
  // A backup records one path for each volume, and no subpath.
  const locations = parts.flatMap((part) => [
    ...mounts
      .filter(({ Source = "", VolumeOptions }) => VolumeOptions?.Subpath && toTagValue(Source) === part.volume)
      .map(({ Target, VolumeOptions }) => ({ part, target: Target, subpath: VolumeOptions?.Subpath })),
    { part, target: part.path ?? "", subpath: undefined },
  ]);
  const names = toNames(requested ?? "/");
  const [match] = locations
    .map((location) => ({ ...location, prefix: toNames(location.target) }))
    .filter(({ prefix }) => prefix.every((name, index) => toTagValue(name) === toTagValue(names[index] ?? "")))
    .sort((left, right) => right.prefix.length - left.prefix.length);
  const directory = toTagPath(requested ?? "/");
  const nested = locations.flatMap(({ target }) => {
    const path = toTagPath(target);
    return path !== directory && isWithin(path, directory) ? target : [];
  });
  if (match !== undefined && nested.length > 0 && !omitsNestedVolumes)
    throw precondition(
      `the archive of ${requested} would lack the volumes at ${[...new Set(nested)].join(", ")}: export those paths separately, and add --one-volume to export the other files`,
    );
  if (match !== undefined)
    return { part: match.part, path: [...toNames(match.subpath ?? ""), ...names.slice(match.prefix.length)].join("/") };
  const targets = [...new Set(locations.map(({ target }) => target))].join(", ");
  throw precondition(`backup ${id} contains ${targets}: specify a path in one of these directories`);
}

/** A backup stores a mount's path in a tag, which cannot hold every character. */
function toTagPath(path: string): string {
  return `/${toNames(path).map(toTagValue).join("/")}`;
}

function toNames(path: string): readonly string[] {
  return posix.resolve("/", path).split("/").filter(Boolean);
}
