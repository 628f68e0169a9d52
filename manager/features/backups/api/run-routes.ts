import type { RunRequest, RunResponse } from "../../../../model/backup/api.ts";
import { requireBackupPolicy } from "../../../../model/backup/coverage.ts";
import { dumpsPrimary, primaryDumpSlot } from "../../../../model/backup/primary-dump.ts";
import {
  findDefaultBackup,
  isFromReplacedManager,
  isInFuture,
  type StoredBackup,
  toTagValue,
} from "../../../../model/backup/stored-backup.ts";
import type { CommandResult } from "../../../../model/cluster/command.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { backupLabel } from "../../../../model/labels/features/backups.ts";
import { getServiceSettings } from "../../../../model/labels/settings.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import type { Node } from "../../../../model/node/node.ts";
import { parseRunRequest } from "../../../../model/parse/backup/messages.ts";
import { getServingService } from "../../../../model/release/hold.ts";
import type { ConfiguredService, Service } from "../../../../model/service/service.ts";
import { precondition } from "../../../../model/shared/error.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import { isLive } from "../../../../model/task/task.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, json } from "../../../api/call.ts";
import { findByIdOrName } from "../../../api/find.ts";
import { readJson } from "../../../api/http/body.ts";
import { findNode, findService } from "../../../api/rows.ts";
import { queryHostObstacle } from "../../../io/volumes/host-checks.ts";
import type { Replica } from "../../../operations/replica.ts";
import { selectRestoreSlot } from "../../../operations/slots.ts";
import { followsVolumes } from "../../../volume/copies.ts";
import { findLastNode } from "../../../volume/slot-data.ts";
import { findRunNode } from "../backup-job.ts";
import { findAutomaticTarget } from "../control/backup-first.ts";
import { requireContinuedData } from "../earlier-data.ts";
import { describeOtherTargets } from "../previous-targets.ts";
import { planLoadJob, rejectMemberRecovery, requirePrimaryTask, selectBackupSlots } from "../primary.ts";
import {
  checkDestination,
  describeAmbiguousDump,
  describeNewerCopies,
  describeOutdatedDestination,
  describeUnusedCopies,
  findLostCopies,
  findNodeObstacle,
  findRestoreNode,
  isDump,
  isDumpAmbiguous,
  planRestoreJob,
  type RestoreInput,
} from "../restore-plan.ts";
import { describeFailedVerification } from "../verification.ts";
import {
  type BackupListing,
  describeMissingBackup,
  describeNewerBackup,
  describeSkippedBackup,
  hasService,
  listBackupRuns,
  listHolders,
  listServiceBackups,
  toBackupSummary,
} from "./find-backups.ts";
import { selectTarget, submitWithTimeout, supportsBackups } from "./repositories.ts";
import { findRequestedPoints } from "./restore-points.ts";

export function readRunRequest(call: Call, fields: readonly (keyof RunRequest)[]): RunRequest {
  return parseRunRequest(call.body.length === 0 ? {} : readJson(call), fields);
}

export function respondWithRuns(result: CommandResult): ApiResponse {
  return json(200, toRunResponse(result));
}

function toRunResponse({ id, warnings }: CommandResult): RunResponse {
  return { Runs: id?.split(",") ?? [], Warnings: warnings };
}

export async function handleVerify(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const request = readRunRequest(call, ["Slot", "Backup", "From", "Target"]);
  const service = findRestoredService(manager.view(), call);
  const { verifyCommand } = requireBackupPolicy(manager.view(), service.spec);
  const target = selectTarget(manager.view(), service, request.Target);
  const slots = selectBackupSlots(manager.view(), service, request.Slot);
  const listing = await listServiceBackups(manager, { target, service, from: request.From }, call);
  const [view, now] = [manager.view(), manager.now()];
  const backups = [...new Set(slots.map((slot) => selectBackup(view, listing, { service, slot }, { request, now })))];
  for (const backup of backups) {
    const replica = { service, slot: backup.slot };
    const node = dumpsPrimary(service.spec) ? findRunNode(view, replica, "verify") : findLastNode(view, replica);
    requireReadableBackup(view, listing, { backup, nodeId: typeof node === "string" ? node : undefined });
  }
  const { repository } = listing;
  const command = { kind: "verifyBackup", id: service.id, target: target.id, backups, repository } as const;
  const result = await submitWithTimeout(manager, command, call.signal);
  const warnings = [
    verifyCommand === undefined && "without skein.backup.verify-command, only the restore is tested",
    backups.some(isDump) && isDumpAmbiguous(service.spec) && describeAmbiguousDump(service.spec),
  ].filter((warning) => warning !== false);
  return respondWithRuns({ ...result, warnings });
}

export async function handleRestore(
  kind: "restore" | "recover",
  manager: ManagerBackend,
  call: Call,
): Promise<ApiResponse> {
  const fields = ["Slot", "Backup", "From", "Target", "DryRun"] as const;
  const request = readRunRequest(call, [...fields, kind === "recover" ? "Node" : "SkipBackup"]);
  const service = findRestoredService(manager.view(), call);
  if (kind === "recover") rejectMemberRecovery(service);
  const primary = dumpsPrimary(service.spec) ? requirePrimaryTask(manager.view(), service) : undefined;
  if (primary !== undefined) selectBackupSlots(manager.view(), service, request.Slot);
  const replica = { service, slot: primary ? primaryDumpSlot : selectSlot(manager.view(), service, request.Slot) };
  const points = await findRequestedPoints(manager, service.spec.Name, request, call);
  const source = points ?? selectTarget(manager.view(), service, request.Target);
  const nodeId =
    primary?.nodeId ?? (await selectDestination(manager, replica, { kind, requested: request.Node }, call.signal));
  const listing =
    "backups" in source
      ? source
      : await listServiceBackups(manager, { target: source, service, from: request.From, nodeId }, call);
  const [view, now] = [manager.view(), manager.now()];
  const backup = selectBackup(view, listing, replica, { request, now });
  if (request.Backup === undefined) {
    const action = kind === "restore" ? "backup restore" : "service recover --from-backup";
    requireContinuedData(listing.backups, backup, { command: `skein ${action} ${service.spec.Name}`, now });
  }
  const { target, repository } = listing;
  const { slot } = replica;
  const command = {
    kind: `${kind}Service`,
    id: service.id,
    target: target.id,
    backup,
    repository,
    slot,
    nodeId,
    ...(request.SkipBackup === true && { skipsBackup: true as const }),
  } as const;
  // Only the leader's transaction can authorize the restore. A caller without permission must not see a plan.
  if (request.DryRun === true && call.caller.role !== "admin")
    await submitWithTimeout(manager, { ...command, isDryRun: true }, call.signal);
  requireReadableBackup(view, listing, { backup, nodeId, isRecovery: kind === "recover" });
  const { warnings, ...effects } = describeEffects(view, { ...replica, kind, backup, nodeId });
  const Plan: RunResponse["Plan"] = {
    Backup: toBackupSummary(view, backup, listing),
    AgeSeconds: Math.max(0, Math.round((now - backup.time) / 1_000)),
    NodeID: nodeId,
    Hostname: getNodeName(view, nodeId),
    ...effects,
    ...(primary &&
      request.SkipBackup !== true &&
      findAutomaticTarget(view, service) !== undefined && { BacksUpFirst: true }),
  };
  const result = request.DryRun === true ? { warnings } : await submitWithTimeout(manager, command, call.signal);
  const Warnings = [
    ...result.warnings,
    ...describeRisks(manager, replica, backup),
    ...(request.Backup === undefined
      ? [...describeNewerBackup(listing, backup, now), ...describeSkippedBackup(listing, backup, now)]
      : []),
    ...(points === undefined ? describeFailedVerification(view, replica, backup, listing.backups) : []),
    ...(request.From === undefined ? [describeMissingBackup(view, listing, replica) ?? []].flat() : []),
    ...(kind === "recover"
      ? [...describeNewerCopies(view, replica, backup), ...describeUnusedCopies(view, replica)]
      : primary
        ? []
        : describeOutdatedDestination(view, replica, nodeId)),
  ];
  return json(200, { ...toRunResponse(result), Plan, Warnings } satisfies RunResponse);
}

type Effects = Pick<NonNullable<RunResponse["Plan"]>, "Volumes" | "Abandons" | "Primary">;

/** Throws PRECONDITION if the restore is not possible. */
function describeEffects(view: View, input: RestoreInput): Effects & { readonly warnings: readonly string[] } {
  const { service, backup, nodeId } = input;
  if (dumpsPrimary(service.spec)) {
    const { task } = planLoadJob(view, service, backup);
    return { Volumes: [], Abandons: [], Primary: `${service.spec.Name}.${task.slot}`, warnings: [] };
  }
  const { job, warnings } = planRestoreJob(view, input, "");
  const abandonedCopies = checkDestination(view, input, job);
  return {
    Volumes: job.volumes.map(({ name }) => name),
    Abandons: [...new Set(abandonedCopies.filter((copy) => copy.nodeId !== nodeId).map(({ hostname }) => hostname))],
    warnings,
  };
}

function selectSlot(view: View, service: Service, requested: number | undefined): number {
  const { spec } = getServingService(service);
  if (spec.Mode.Replicated === undefined || !followsVolumes(service))
    throw precondition(`service ${spec.Name} must be a replicated service, and volume affinity must be enabled`);
  return selectRestoreSlot(view, service, requested);
}

function findRestoredService(view: View, { params }: Call): ConfiguredService {
  const name = params["id"] ?? "";
  if (!hasService(view, name) && listBackupRuns(view).some(({ service }) => service?.name === name))
    throw precondition(
      `service ${name} was removed: deploy it again and repeat the command, or use its backups for another service with "--from ${name}"`,
    );
  return getServingService(findService(view, name));
}

function selectBackup(
  view: View,
  listing: BackupListing,
  replica: Replica,
  { request, now }: { readonly request: RunRequest; readonly now: number },
): StoredBackup {
  const { backups, removedServices, target } = listing;
  const { service, slot } = replica;
  const { Name } = service.spec;
  const { Backup: key, From: from = Name } = request;
  const backup =
    key === undefined ? findDefaultBackup(backups, from, slot, now) : backups.find(({ id }) => id.startsWith(key));
  if (backup !== undefined && key === undefined) return backup;
  const missingBackup = backup === undefined && from === Name && describeMissingBackup(view, listing, replica);
  if (missingBackup) throw precondition(missingBackup);
  const otherTargets = backup === undefined && describeOtherTargets(view, from, target.id);
  if (otherTargets) throw precondition(`target ${target.id} has no such backup of ${from}: ${otherTargets}`);
  const removedRuns = listBackupRuns(view).filter(
    (run) => run.target === target.id && !hasService(view, run.service?.name ?? ""),
  );
  const names = [...new Set([...removedServices, ...removedRuns.flatMap((run) => run.service?.name ?? [])])];
  const hint = `if the service was renamed, pass its previous name with --from${names.length === 0 ? "" : ` (removed services with backups: ${names.slice(0, 10).join(", ")})`}`;
  if (key === undefined)
    throw precondition(`the target has no complete backup of ${from}.${slot}${from === Name ? `: ${hint}` : ""}`);
  if (backup === undefined && from === Name && names.length > 0)
    throw precondition(`service ${Name} has no backup ${key}: ${hint}`);
  return findByIdOrName(key, { kind: "backup", rows: backups, id: ({ id }) => id, name: () => undefined });
}

/** Throws if the backup is only in the directories of other nodes than the node that must read it. */
function requireReadableBackup(
  view: View,
  listing: BackupListing,
  read: { readonly backup: StoredBackup; readonly nodeId: NodeId | undefined; readonly isRecovery?: boolean },
): void {
  const { backup, nodeId, isRecovery = false } = read;
  const holders = listHolders(backup, listing);
  if (nodeId === undefined || !listing.idsByNode.has(nodeId) || holders.includes(nodeId) || holders[0] === undefined)
    return;
  const [name, holder] = [getNodeName(view, nodeId), getNodeName(view, holders[0])];
  const move = isRecovery ? `pass "--node ${holder}"` : `move the replica to ${holder} with "skein service move"`;
  throw precondition(
    `backup ${backup.id} is in ${listing.target.url} on node ${holder}, but not on node ${name}: mount the storage on ${name}; if each node has its own directory, select another backup with --backup, or ${move}`,
  );
}

/**
 * Selects the node to restore to. An in-place restore uses the node that has the replica's data. If no node has the
 * data, or if the run is a recovery, the function selects the eligible node with the fewest tasks.
 */
async function selectDestination(
  manager: ManagerBackend,
  replica: Replica,
  { kind, requested }: { readonly kind: "restore" | "recover"; readonly requested: string | undefined },
  signal: AbortSignal,
): Promise<NodeId> {
  const view = manager.view();
  if (kind === "recover") findLostCopies(view, replica);
  const dataNodeId = kind === "restore" ? findRestoreNode(view, replica) : undefined;
  if (dataNodeId !== undefined) return dataNodeId;
  const rejectionReasons = new Map(
    manager.explain(replica.service, { ignoresVolumes: true }).map(({ nodeId, reasons }) => [nodeId, reasons[0]]),
  );
  const findObstacle = (node: Node): string | undefined =>
    findNodeObstacle(view, replica, node) ??
    (supportsBackups(manager, node.id) ? rejectionReasons.get(node.id) : "it is not connected");
  const countTasks = ({ id }: Node): number => [...view.tasksOfNode(id)].filter(isLive).length;
  const nodes = requested === undefined ? [...view.nodes()] : [findNode(view, requested)];
  const candidates = nodes
    .filter((node) => findObstacle(node) === undefined)
    .sort((left, right) => countTasks(left) - countTasks(right) || left.id.localeCompare(right.id));
  // The stored service also has the spec of a held update.
  const stored = findService(view, replica.service.id);
  for (const { id } of candidates) {
    const obstacle = await queryHostObstacle(manager, stored, { slot: replica.slot, to: id }, signal);
    if (obstacle === undefined) return id;
    rejectionReasons.set(id, obstacle);
  }
  const reasons = nodes.slice(0, 5).map((node) => `${getNodeName(view, node.id)}: ${findObstacle(node)}`);
  throw precondition(`no node can receive the data of service ${replica.service.spec.Name} (${reasons.join("; ")})`);
}

function describeRisks(manager: ManagerBackend, { service, slot }: Replica, backup: StoredBackup): readonly string[] {
  const { Image } = service.spec.TaskTemplate.ContainerSpec;
  const risks = [
    isInFuture(backup.time, manager.now()) && "the backup's timestamp is in the future, so its age is unknown",
    backup.clusterId !== manager.view().cluster()?.id && "the backup was made by another cluster",
    isFromReplacedManager(backup, manager.view().cluster()) &&
      "the backup was made by a replaced manager after the recovery, so it lacks the writes of this cluster",
    backup.service !== service.spec.Name && `the backup was made by service ${backup.service}`,
    !dumpsPrimary(service.spec) &&
      getServiceSettings(service.spec).checks.primary !== undefined &&
      `only replica ${slot} is restored, and the primary may overwrite its data again: to restore all replicas, back up a dump with ${backupLabel.command}`,
    backup.slot !== slot && `the backup is from replica ${backup.slot}`,
    isDump(backup) &&
      ![backupLabel.verifyCommand, backupLabel.dump].some((label) => label in service.spec.Labels) &&
      `without ${backupLabel.verifyCommand}, Skein cannot check that the application has loaded the dump: check the data afterwards`,
    backup.mode === "live" && "the backup was made while the task was running, so its files may be inconsistent",
    backup.image !== undefined &&
      backup.image !== toTagValue(Image) &&
      `the backup was made with image ${backup.image}`,
  ];
  return risks.filter((risk) => risk !== false);
}
