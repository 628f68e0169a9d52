import type { Instant } from "../../../../base/clock.ts";
import { getErrorMessage } from "../../../../base/error.ts";
import type { Problem } from "../../../../model/api/live.ts";
import type {
  BackupCondition,
  BackupList,
  BackupStatus,
  BackupSummary,
  RunSummary,
} from "../../../../model/backup/api.ts";
import { findBackupTarget } from "../../../../model/backup/coverage.ts";
import { dumpsPrimary } from "../../../../model/backup/primary-dump.ts";
import { defaultRetention, formatRetention } from "../../../../model/backup/retention.ts";
import {
  type BackupRun,
  type BackupSchedule,
  getOldestReplicaTime,
  getRunSubject,
  getScheduleId,
  type RunStep,
} from "../../../../model/backup/run.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import { getBackupPolicy } from "../../../../model/labels/features/backups.ts";
import { getStandbyPolicy } from "../../../../model/labels/features/standby.ts";
import { getServingService } from "../../../../model/release/hold.ts";
import type { Service } from "../../../../model/service/service.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type { ManagerBackend, ReadBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json, readRoute } from "../../../api/call.ts";
import { buildResponse } from "../../../api/convert/meta.ts";
import { findByIdOrName } from "../../../api/find.ts";
import { parseLenientBoolean } from "../../../api/http/query.ts";
import { findService, listVisibleServices } from "../../../api/rows.ts";
import { requireRole } from "../../../authz/rbac/routes.ts";
import { isNodeLost } from "../../../operations/replica.ts";
import { listSlots } from "../../../operations/slots.ts";
import { listExpiredSnapshots, rejectSuspendedPruning } from "../control/prune.ts";
import { findScheduledTarget } from "../covered-services.ts";
import { getScheduleWithEarlierBackups } from "../earlier-backups.ts";
import { describeOtherTargets } from "../previous-targets.ts";
import { findClusterBackupProblems, findServiceBackupProblems } from "../problems.ts";
import { findDumpSources, listSpecVolumes } from "../restore-plan.ts";
import {
  type BackupListing,
  describeMissingBackup,
  describeUnreadNodes,
  listBackupRuns,
  listBackupsByName,
  listClusterBackups,
  listServiceBackups,
  toBackupSummary,
} from "./find-backups.ts";
import { describeMissingStorage, recordListing } from "./missing-backups.ts";
import { findTarget, selectTarget } from "./repositories.ts";
import { listRestorePoints } from "./restore-points.ts";

export function backupStatusRoutes(): readonly ClusterRoute[] {
  return [
    readRoute("/skein/v1/backups", "view", listStatuses),
    readRoute("/skein/v1/backups/runs", "view", listRuns),
    readRoute("/skein/v1/backups/runs/:id", "view", inspectRun),
    // `streams` disables the request timeout, because reading a repository can take longer.
    { method: "GET", path: "/skein/v1/backups/snapshots", role: "view", streams: true, handle: listSnapshots },
  ];
}

async function listStatuses(rows: ReadBackend): Promise<ApiResponse> {
  const [view, now] = [rows.view(), rows.now()];
  const services = listVisibleServices(view).sort((left, right) => left.spec.Name.localeCompare(right.spec.Name));
  const serviceStatuses = services.flatMap((service) => {
    const { spec } = getServingService(service);
    const { Name, Labels } = spec;
    const [target, policy] = [findScheduledTarget(view, service), getBackupPolicy(spec)];
    if (target === undefined) return [];
    return buildResponse<BackupStatus>({
      Service: Name,
      Stack: Labels[stackLabel],
      Target: target,
      Mode: policy?.mode,
      Schedule: policy?.schedule?.expression,
      Keep: policy && formatRetention(policy.keep ?? defaultRetention),
      Volumes: policy?.mode === "command" ? (findDumpSources(spec, listSpecVolumes(spec)) ?? []) : policy?.sources,
      ...describeSchedule(
        view,
        getScheduleWithEarlierBackups(view, service),
        findServiceBackupProblems(view, service, now),
      ),
    });
  });
  const clusterStatuses = [...view.backupTargets()].flatMap((target) => {
    // The schedule is undefined for a caller that is limited to certain stacks, because such a caller may not see it.
    const schedule = view.backupSchedule(getScheduleId(undefined, target.id));
    if (schedule === undefined) return [];
    return buildResponse<BackupStatus>({
      Service: undefined,
      Stack: undefined,
      Target: target.id,
      Mode: undefined,
      Schedule: target.clusterState?.schedule,
      Keep: target.clusterState?.keep ?? formatRetention(defaultRetention),
      Volumes: undefined,
      ...describeSchedule(view, schedule, findClusterBackupProblems(view, target, now)),
    });
  });
  return json(200, [...serviceStatuses, ...clusterStatuses]);
}

/** Maps problem ID prefixes to backup conditions. The most serious condition comes first. */
const conditions: readonly (readonly [string, BackupCondition])[] = [
  ["backup-policy/", "misconfigured"],
  ["backup-failed/", "backup-failed"],
  ["backup-age/", "overdue"],
  ["verify-failed/", "verify-failed"],
  ["backup-incomplete/", "incomplete"],
  ["backup-repository/", "wrong-repository"],
  ["backup-delayed/", "delayed"],
  ["prune-failed/", "prune-failed"],
  ["backup-local/", "local"],
];

function describeSchedule(view: View, schedule: BackupSchedule | undefined, problems: readonly Problem[]) {
  return {
    BackedUpVolumes: [...new Set(Object.values(schedule?.slots ?? {}).flatMap(({ volumes = [] }) => volumes))],
    LastGoodAtByVolume: schedule && getVolumeBackupTimes(schedule),
    NextRunAt: formatTime(schedule?.due.backup?.at),
    LastGoodAt: formatTime(schedule && getOldestReplicaTime(schedule, "lastGoodAt")),
    LastVerifiedAt: formatTime(schedule && getOldestReplicaTime(schedule, "lastVerifiedAt")),
    Suspended: view.cluster()?.schedulesSuspendedAt !== undefined,
    Condition: conditions.find(([prefix]) => problems.some(({ id }) => id.startsWith(prefix)))?.[1],
    Problems: problems.map(({ title, cause }) => `${title}: ${cause}`),
  };
}

function getVolumeBackupTimes({ slots }: BackupSchedule): Readonly<Record<string, string>> {
  const entries = Object.values(slots).flatMap(({ volumes = [], lastGoodAt }) =>
    lastGoodAt === undefined ? [] : volumes.map((name) => [name, new Date(lastGoodAt).toISOString()] as const),
  );
  return Object.fromEntries(entries);
}

async function listRuns(rows: ReadBackend, { query }: Call): Promise<ApiResponse> {
  const view = rows.view();
  const key = query.get("service");
  // The runs of a removed service stay in the history.
  const hasRuns = [...view.backupRuns()].some(({ service }) => service?.name === key);
  const name = key === null ? undefined : hasRuns ? key : findService(view, key).spec.Name;
  const runs = [...view.backupRuns()].filter(({ service }) => name === undefined || service?.name === name);
  return json(
    200,
    runs.sort((left, right) => right.number - left.number).map((run) => toRunSummary(view, run)),
  );
}

async function inspectRun(rows: ReadBackend, { params }: Call): Promise<ApiResponse> {
  return json(200, toRunSummary(rows.view(), findRun(rows.view(), params["id"] ?? "")));
}

export function findRun(view: View, key: string): BackupRun {
  return findByIdOrName(key, {
    kind: "backup run",
    rows: view.backupRuns(),
    id: ({ id }) => id,
    name: () => undefined,
  });
}

async function listSnapshots(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const { query } = call;
  const key = query.get("service");
  const includesPoints = parseLenientBoolean(query, "points") && !["target", "prune"].some((name) => query.has(name));
  const list =
    includesPoints && key !== null ? await listWithRestorePoints(manager, key, call) : await listTarget(manager, call);
  return json(200, parseLenientBoolean(query, "warnings") || query.has("prune") ? list : list.Backups);
}

/** The restore points are listed even if the target cannot be read. */
async function listWithRestorePoints(manager: ManagerBackend, key: string, call: Call): Promise<BackupList> {
  const view = manager.view();
  const service = listVisibleServices(view).find(({ id, spec }) => id === key || spec.Name === key);
  const spec = service && getServingService(service).spec;
  const points = await listRestorePoints(manager, spec?.Name ?? key, call);
  const hasOnlyPoints = spec && getStandbyPolicy(spec) !== undefined && findBackupTarget(view, spec) === undefined;
  const { Backups, Warnings } = hasOnlyPoints
    ? { Backups: [], Warnings: [] }
    : await listTarget(manager, call).catch((error: unknown) => {
        if (points.backups.length === 0 || !(error instanceof SkeinError) || error.code === "BAD_REQUEST") throw error;
        return { Backups: [], Warnings: error.code === "NOT_FOUND" ? [] : [getErrorMessage(error)] };
      });
  const all = [...Backups, ...points.backups.map((backup) => toBackupSummary(view, backup, points))];
  return {
    Backups: all.sort((left, right) => Date.parse(right.CreatedAt) - Date.parse(left.CreatedAt)),
    Warnings: [...Warnings, ...points.warnings],
  };
}

async function listTarget(manager: ManagerBackend, { query, caller, signal }: Call): Promise<BackupList> {
  const view = manager.view();
  const [key, targetName] = [query.get("service") ?? undefined, query.get("target") ?? undefined];
  const isCluster = parseLenientBoolean(query, "cluster");
  if (isCluster ? key !== undefined || targetName === undefined : key === undefined)
    throw new SkeinError("BAD_REQUEST", { reason: "specify either service, or cluster=true and target" });
  if (isCluster && caller.stacks !== undefined) {
    const reason = `${caller.name} is limited to specific stacks: cluster state backups require a grant without --stack`;
    throw new SkeinError("FORBIDDEN", { reason });
  }
  const prune = query.get("prune");
  if (prune !== null && prune !== "expired" && prune !== "recent")
    throw new SkeinError("BAD_REQUEST", { reason: 'invalid prune: specify "expired" or "recent"' });
  if (prune !== null) {
    const path = `/skein/v1/${key === undefined ? `backups/targets/${targetName}` : `services/${key}`}/prune`;
    requireRole(caller, { role: "admin" }, { method: "POST", path });
  }
  const listing =
    key === undefined
      ? await listClusterBackups(manager, findTarget(view, targetName ?? ""), signal)
      : await listBackupsOf(manager, { key, targetName }, { caller, signal });
  const missingError = listing.backups.length === 0 ? describeMissingStorage(view, listing, key) : undefined;
  // Only an admin's request may change the cluster state.
  if (caller.role === "admin" && key !== undefined) await recordListing(manager, listing, key, missingError, signal);
  if (missingError !== undefined) throw new SkeinError("PRECONDITION", { reason: missingError });
  const runs = new Map([...view.backupRuns()].map((run) => [run.id, run]));
  const Backups = listing.backups.map((backup) => addRunResult(runs, toBackupSummary(view, backup, listing)));
  const Warnings = [
    describeUnreadNodes(view, listing) ?? describeMissingBackups(view, listing, key),
    (key !== undefined && Backups.length === 0 && describeOtherTargets(view, key, listing.target.id)) || [],
    describeRemovedServices(listing) ?? [],
  ].flat();
  const preview = prune !== null && { Expired: previewPrune(manager, listing, key, prune === "recent") };
  return { Backups, ...preview, Warnings };
}

/** The warning about a local directory is left out, because it describes the target and not the backup. */
function addRunResult(runs: ReadonlyMap<string, BackupRun>, backup: BackupSummary): BackupSummary {
  const { bytes, warnings = [], localWarning } = runs.get(backup.ID) ?? {};
  const Warnings = warnings.filter((warning) => warning !== localWarning);
  return { ...backup, ...(bytes !== undefined && { Bytes: bytes }), ...(Warnings.length > 0 && { Warnings }) };
}

/** Returns the IDs of the backups that a prune would remove now. */
function previewPrune(
  manager: ManagerBackend,
  { target, backups, idsByNode }: BackupListing,
  key: string | undefined,
  includesRecent: boolean,
): readonly string[] {
  const view = manager.view();
  rejectSuspendedPruning(view);
  const service = key === undefined ? undefined : getServingService(findService(view, key));
  const request = { ...getRunSubject(target.id, service), ...(includesRecent && { includesRecent }) };
  const all = backups.flatMap(({ parts }) => parts.map(({ snapshot }) => snapshot));
  // Nodes with separate directories apply the retention policy separately.
  const groups =
    idsByNode.size === 0 ? [all] : [...idsByNode.values()].map((ids) => all.filter(({ id }) => ids.has(id)));
  const expired = new Set(groups.flatMap((snapshots) => listExpiredSnapshots(view, request, snapshots, manager.now())));
  return backups.filter(({ parts }) => parts.some(({ snapshot }) => expired.has(snapshot.id))).map(({ id }) => id);
}

/** restic omits a damaged snapshot from its list, so the list alone would look normal. */
function describeMissingBackups(view: View, listing: BackupListing, key: string | undefined): readonly string[] {
  const row = listVisibleServices(view).find(({ id, spec }) => id === key || spec.Name === key);
  if (row === undefined) return [];
  const service = getServingService(row);
  return listSlots(view, service).flatMap((slot) => describeMissingBackup(view, listing, { service, slot }) ?? []);
}

/** A renamed service does not inherit dumps, so its list is empty although its backups exist. */
function describeRemovedServices({ backups, removedServices }: BackupListing): string | undefined {
  if (backups.length > 0 || removedServices.length === 0) return undefined;
  const names = removedServices.slice(0, 10).join(", ");
  return `if the service was renamed, list the backups of its previous name (removed services with backups: ${names})`;
}

/** Lists the backups of a service, which may have been removed. */
export async function listBackupsOf(
  manager: ManagerBackend,
  { key, targetName }: { readonly key: string; readonly targetName: string | undefined },
  requester: Pick<Call, "caller" | "signal">,
): Promise<BackupListing> {
  const view = manager.view();
  let service: Service;
  try {
    service = findService(view, key);
  } catch (error) {
    if (!(error instanceof SkeinError) || error.code !== "NOT_FOUND") throw error;
    const targets = [...view.backupTargets()];
    const name =
      targetName ??
      listBackupRuns(view).find((run) => run.service?.name === key)?.target ??
      (targets.length === 1 ? targets[0]?.id : undefined);
    if (name === undefined) throw error;
    return await listBackupsByName(manager, { target: findTarget(view, name), from: key }, requester);
  }
  return await listServiceBackups(manager, { service, target: selectTarget(view, service, targetName) }, requester);
}

const stepMessages: Readonly<Record<RunStep, string>> = {
  warmUp: "copying the data while the task runs",
  stopping: "waiting for the task to stop",
  store: "copying the data",
  commit: "marking the backup as complete",
  list: "listing the backups",
  forget: "removing old backups",
  restore: "restoring into new volumes",
  install: "replacing the data of the volumes",
};

function describeRestoreStep({ kind, loadsIntoPrimary, hostname }: BackupRun): string {
  if (loadsIntoPrimary === true) return `loading the dump into the primary on ${hostname}`;
  return kind === "verify" ? "restoring and checking the backup" : stepMessages.restore;
}

function toRunSummary(view: View, run: BackupRun): RunSummary {
  const { step, nodeId, waitingFor } = run;
  const isStuck = step === "install" && nodeId !== undefined && isNodeLost(view, nodeId);
  const stepMessage = step === "restore" ? describeRestoreStep(run) : step && stepMessages[step];
  const service = run.service && view.service(run.service.id);
  const usesPrimary = run.loadsIntoPrimary === true || (service !== undefined && dumpsPrimary(service.spec));
  return buildResponse<RunSummary>({
    ID: run.id,
    Kind: run.kind,
    State: run.state,
    Message: isStuck ? `waiting for node ${run.hostname}, which is down` : (waitingFor ?? stepMessage),
    Error: run.error,
    Warnings: run.warnings,
    Service: run.service?.name,
    Stack: run.service?.stack,
    Volumes: run.volumes,
    Slot: usesPrimary ? 0 : run.slot,
    Target: run.target,
    Hostname: run.hostname,
    Scheduled: run.isScheduled === true,
    CreatedAt: new Date(run.meta.createdAt).toISOString(),
    EndedAt: formatTime(run.endedAt),
    Backup: run.backupId,
    Bytes: run.bytes,
    TotalBytes: run.totalBytes,
    AddedBytes: run.addedBytes,
    DowntimeMs: run.downtimeMs,
    PreviousVolumes: run.previousVolumes,
    PreviousBackup: run.previousBackupId,
  });
}

function formatTime(time: Instant | undefined): string | undefined {
  return time === undefined ? undefined : new Date(time).toISOString();
}
