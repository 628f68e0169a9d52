import { getErrorMessage } from "../../../../base/error.ts";
import type { TargetSummary } from "../../../../model/backup/api.ts";
import type { TargetSettings } from "../../../../model/backup/command.ts";
import { findDefaultTarget } from "../../../../model/backup/coverage.ts";
import type { DirectoryInfo, StorageByNode } from "../../../../model/backup/directory.ts";
import { clusterRepositoryPath, getTargetKind } from "../../../../model/backup/target.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import { applyTargetRequest, parseTargetName, parseTargetRequest } from "../../../../model/parse/backup/messages.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import type { ManagerBackend, ReadBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json, readRoute } from "../../../api/call.ts";
import { readJson } from "../../../api/http/body.ts";
import { listVisibleServices } from "../../../api/rows.ts";
import { findScheduledTarget } from "../covered-services.ts";
import { createSnapshotLister } from "../io/repository.ts";
import { allRepositories, isLocalDirectory, listKnownRepositories } from "../known-repositories.ts";
import { inspectDirectories } from "./directories.ts";
import { findManagerNode, findTarget, submitWithTimeout } from "./repositories.ts";

export function backupTargetRoutes(): readonly ClusterRoute[] {
  return [readRoute("/skein/v1/backups/targets", "view", listTargets)];
}

async function listTargets(rows: ReadBackend): Promise<ApiResponse> {
  const view = rows.view();
  const servicesByTarget = Map.groupBy(listVisibleServices(view), (service) => findScheduledTarget(view, service));
  const targets = [...view.backupTargets()].map(
    ({ id, url, clusterState, allowsLocal, isDefault = false, meta }): TargetSummary => ({
      Name: id,
      Kind: getTargetKind(url),
      URL: url,
      Default: isDefault,
      ...(clusterState && { ClusterSchedule: clusterState.schedule }),
      ...(clusterState?.keep !== undefined && { ClusterKeep: clusterState.keep }),
      ...(allowsLocal && { AllowLocal: true }),
      Services: (servicesByTarget.get(id) ?? []).map(({ spec }) => spec.Name).sort(),
      CreatedAt: new Date(meta.createdAt).toISOString(),
    }),
  );
  return json(
    200,
    targets.sort((left, right) => left.Name.localeCompare(right.Name)),
  );
}

export async function handleAddTarget(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const request = parseTargetRequest(readJson(call));
  const id = parseTargetName(request);
  const target = applyTargetRequest(
    { Default: findDefaultTarget(manager.view()) === undefined, ...request },
    undefined,
  );
  // Imported on first use, because the cryptography library would increase the memory usage of every idle node.
  await (await import("../../../api/cluster-backup/archive.ts")).getRecipient(target.key);
  const isNew = manager.view().backupTarget(id) === undefined;
  if (isNew && request.SkipCheck !== true) await checkTarget(manager, target, call.signal);
  const nodes = isNew ? await inspectDirectories(manager, target.url, call.signal) : {};
  const { warnings } = await submitWithTimeout(manager, { kind: "addBackupTarget", id, target, nodes }, call.signal);
  return json(200, { Warnings: [...warnings, ...getWarnings(manager.view(), target, nodes)] });
}

export async function handleUpdateTarget(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const request = parseTargetRequest(readJson(call));
  const before = findTarget(manager.view(), call.params["id"] ?? "");
  const target = applyTargetRequest(request, before);
  if ((request.URL ?? request.Credentials) !== undefined && request.SkipCheck !== true)
    await checkTarget(manager, target, call.signal);
  const { CreateRepository: createRepository } = request;
  if (createRepository !== undefined && request.SkipCheck !== true)
    await requireLostRepository(manager, { ...target, id: before.id }, createRepository, call.signal);
  const update = { id: before.id, version: before.meta.version, target, ...(createRepository && { createRepository }) };
  const nodes = target.url === before.url ? undefined : await inspectDirectories(manager, target.url, call.signal);
  const command = { kind: "updateBackupTarget", ...update, ...(nodes && { nodes }) } as const;
  const { warnings } = await submitWithTimeout(manager, command, call.signal);
  return json(200, { Warnings: [...warnings, ...(nodes ? getWarnings(manager.view(), target, nodes) : [])] });
}

/**
 * Tests a backup target by listing its snapshots. Throws if the address or the credentials are wrong, or if the key
 * does not match existing cluster state backups.
 */
async function checkTarget(manager: ManagerBackend, target: TargetSettings, signal: AbortSignal): Promise<void> {
  try {
    const nodeId = findManagerNode(manager);
    await manager
      .getComponent(createSnapshotLister)
      .list({ target, path: clusterRepositoryPath, tags: [], nodeId }, signal);
  } catch (error) {
    if (signal.aborted) throw error;
    const cause = getErrorMessage(error);
    // With the wrong key, every backup to an existing repository would fail, so do not suggest skipping the check.
    const fix = cause.includes("wrong password or no key found")
      ? "the URL has backups with another encryption key: add a target with that key in --key-file, or use another URL"
      : "to save the settings anyway, use --skip-check";
    const reason = `failed to read the backup target: ${cause}; ${fix}`;
    throw new SkeinError("BAD_REQUEST", { reason });
  }
}

/** Throws if a manager can read the repository. The storage is then only unavailable on the node that makes the backup. */
async function requireLostRepository(
  manager: ManagerBackend,
  { id, ...target }: TargetSettings & { readonly id: string },
  requested: string,
  signal: AbortSignal,
): Promise<void> {
  for (const path of listKnownRepositories(manager.view(), id)) {
    if (requested !== allRepositories && requested !== path) continue;
    const nodeId = findManagerNode(manager);
    const snapshots = await manager
      .getComponent(createSnapshotLister)
      .list({ target, path, tags: [], nodeId }, signal)
      .catch((error: unknown) => {
        if (signal.aborted) throw error;
        const reason = `failed to check that repository ${path} is lost: ${getErrorMessage(error)}; to continue anyway, use --skip-check`;
        throw new SkeinError("BAD_REQUEST", { reason });
      });
    if (snapshots.length === 0) continue;
    const fix =
      "mount the storage on the node whose backup failed, or use --skip-check if each node has its own storage";
    throw new SkeinError("CONFLICT", {
      reason: `repository ${path} is not lost, because a manager can read it: ${fix}`,
    });
  }
}

function getWarnings(view: View, { url, allowsLocal }: TargetSettings, nodes: StorageByNode): readonly string[] {
  if (getTargetKind(url) !== "directory") return [];
  const list = (matches: (id: NodeId, directory: DirectoryInfo | undefined) => boolean): string => {
    const names = [...view.nodes()]
      .filter(({ id }) => matches(id, nodes[id]?.directory))
      .map(({ id }) => getNodeName(view, id));
    return `${names.sort().slice(0, 10).join(", ")}${names.length > 10 ? ", …" : ""}`;
  };
  const local = list((id, directory) => directory !== undefined && isLocalDirectory(nodes, id, directory));
  const unchecked = list((_, directory) => directory === undefined);
  return [
    local !== "" &&
      allowsLocal !== true &&
      `${url} is a local directory on ${local}: mount shared storage there, or the backups will be lost if the node fails; to accept that, use --allow-local`,
    unchecked !== "" && `failed to check ${url} on ${unchecked}: make sure that shared storage is mounted there`,
  ].filter((warning) => warning !== false);
}
