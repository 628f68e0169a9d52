import { omit } from "../../../../base/collections.ts";
import type { BackupCommand } from "../../../../model/backup/command.ts";
import { listBackedUpVolumes } from "../../../../model/backup/stored-backup.ts";
import { getRepositoryPath } from "../../../../model/backup/target.ts";
import type { Caller } from "../../../../model/cluster/access.ts";
import type { TableName } from "../../../../model/cluster/view.ts";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import { isSame } from "../../../../model/service/spec-equality.ts";
import { isHostPath } from "../../../../model/volume/data-mount.ts";
import type { Call } from "../../../api/call.ts";
import { getIdParameter, parseServiceId, respondOk, respondWithWarningList } from "../../../api/command-route.ts";
import { requireService } from "../../../authz/rbac/commands.ts";
import { notFoundError, permissionError } from "../../../authz/rbac/errors.ts";
import {
  listReachableVolumes,
  requireOwnData,
  requireOwnRepository,
  requireUnprivileged,
} from "../../../authz/rbac/own-data.ts";
import type { ClusterViews } from "../../../authz/rbac/visible-view.ts";
import { done } from "../../../control/check.ts";
import type { AuditRule, CommandTable, RowChange } from "../../../control/commands/definition.ts";
import { handleExport } from "../api/export-route.ts";
import { handleRestore, handleVerify, readRunRequest, respondWithRuns } from "../api/run-routes.ts";
import { findRun } from "../api/status-routes.ts";
import { handleAddTarget, handleUpdateTarget } from "../api/target-routes.ts";
import { advanceBackups } from "./advance.ts";
import { restoreThroughGate } from "./gate.ts";
import { requestPruning } from "./prune.ts";
import { backUpCluster, backUpService, cancelRun, restoreService, verifyBackups } from "./requests.ts";
import { applyJobReport, applySnapshotList } from "./steps.ts";
import { addTarget, removeTarget, updateTarget } from "./targets.ts";

declare module "../../../../model/cluster/command.ts" {
  interface CommandTypes {
    readonly backups: BackupCommand;
  }
}

// `streams` disables the request timeout of the routes that read a repository, because that can take longer.
export const commands: CommandTable<BackupCommand> = {
  addBackupTarget: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/backups/targets",
        role: "admin",
        streams: true,
        handle: handleAddTarget,
        replay: respondWithWarningList,
      },
    ],
    access: "admin",
    audit: { ...auditAs("backupTarget", "backup target add"), getDetails: describeTargetChanges },
    apply: addTarget,
  },
  updateBackupTarget: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/backups/targets/:id/update",
        role: "admin",
        streams: true,
        handle: handleUpdateTarget,
        replay: respondWithWarningList,
      },
    ],
    access: "admin",
    audit: { ...auditAs("backupTarget", "backup target update"), getDetails: describeTargetChanges },
    apply: updateTarget,
  },
  removeBackupTarget: {
    routes: [
      {
        method: "DELETE",
        path: "/skein/v1/backups/targets/:id",
        role: "admin",
        parse: (call) => ({ id: getIdParameter(call) }),
        respond: respondOk,
      },
    ],
    access: "admin",
    audit: auditAs("backupTarget", "backup target rm"),
    apply: (draft, { id }) => removeTarget(draft, id),
  },
  backUpCluster: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/backups/targets/:id/backup",
        role: "admin",
        parse: (call) => ({ id: getIdParameter(call) }),
        respond: respondWithRuns,
      },
    ],
    access: "admin",
    audit: auditAs("backupTarget", "backup run --cluster"),
    apply: (draft, { id }, context) => backUpCluster(draft, id, context),
  },
  backUpService: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/services/:id/backup",
        role: "deploy",
        parse: (call, rows) => {
          const { Slot: slot } = readRunRequest(call, ["Slot"]);
          return { ...parseServiceId(call, rows), ...(slot !== undefined && { slot }) };
        },
        respond: respondWithRuns,
      },
    ],
    access: requireOwnBackups,
    audit: auditAs("service", "backup run"),
    apply: backUpService,
  },
  verifyBackup: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/services/:id/verify",
        role: "deploy",
        streams: true,
        handle: handleVerify,
        replay: respondWithRuns,
      },
    ],
    access: requireOwnBackups,
    audit: auditAs("service", "backup verify"),
    apply: verifyBackups,
  },
  restoreService: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/services/:id/restore",
        role: "deploy",
        streams: true,
        handle: (manager, call) => handleRestore("restore", manager, call),
        replay: respondWithRuns,
      },
    ],
    access: requireOwnBackups,
    audit: { ...auditAs("service", "backup restore"), getDetails: describeRestore },
    apply: restoreThroughGate,
  },
  recoverService: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/services/:id/recover",
        role: "deploy",
        streams: true,
        handle: (manager, call) => handleRestore("recover", manager, call),
        replay: respondWithRuns,
      },
    ],
    access: requireOwnBackups,
    audit: { ...auditAs("service", "service recover"), getDetails: describeRestore },
    apply: restoreService,
  },
  exportBackup: {
    routes: [{ method: "GET", path: "/skein/v1/backups/export", role: "deploy", streams: true, handle: handleExport }],
    access: requireOwnExport,
    audit: {
      ...auditAs("backupTarget", "backup export"),
      getDetails: ({ service, backupId, path }: BackupCommand & { kind: "exportBackup" }) => [
        `service ${service}`,
        `backup ${backupId}`,
        ...(path ? [path] : []),
      ],
      isReadOnly: true,
    },
    apply: () => done,
  },
  pruneBackups: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/services/:id/prune",
        role: "admin",
        parse: (call, rows) => ({ ...parsePruning(call), ...parseServiceId(call, rows) }),
        respond: respondWithRuns,
      },
    ],
    access: "admin",
    audit: auditAs("service", "backup prune"),
    apply: requestPruning,
  },
  pruneClusterBackups: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/backups/targets/:id/prune",
        role: "admin",
        parse: (call) => ({ ...parsePruning(call), id: getIdParameter(call) }),
        respond: respondWithRuns,
      },
    ],
    access: "admin",
    audit: auditAs("backupTarget", "backup prune --cluster"),
    apply: requestPruning,
  },
  cancelBackupRun: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/backups/runs/:id/cancel",
        role: "deploy",
        parse: (call, rows) => ({ id: findRun(rows.view(), getIdParameter(call)).id }),
        respond: respondWithWarningList,
      },
    ],
    access: requireOwnRun,
    audit: auditAs("backupRun", "backup cancel"),
    apply: (draft, { id }, context) => cancelRun(draft, id, context),
  },
  advanceBackups: {
    access: "admin",
    audit: "none",
    apply: (draft, { leaderId }, context) => {
      advanceBackups(draft, { ...context, leaderId });
      return done;
    },
  },
  reportBackupJob: {
    access: "admin",
    audit: "none",
    apply: (draft, command, context) => {
      applyJobReport(draft, command, context);
      return done;
    },
  },
  reportListing: {
    access: "admin",
    audit: "none",
    apply: (draft, { id, error }, { now }) => {
      const schedule = draft.backupSchedule(id);
      const missing = error !== undefined && { missing: { at: now, error } };
      if (schedule !== undefined) draft.put("backupSchedule", { ...omit(schedule, ["missing"]), ...missing });
      return done;
    },
  },
  reportSnapshots: {
    access: "admin",
    audit: "none",
    apply: (draft, command, context) => {
      applySnapshotList(draft, command, context);
      return done;
    },
  },
};

function parsePruning(call: Call): { readonly includesRecent: boolean } {
  return { includesRecent: readRunRequest(call, ["IncludeRecent"]).IncludeRecent === true };
}

function requireOwnBackups(
  command: BackupCommand & { kind: "backUpService" | "verifyBackup" | "restoreService" | "recoverService" },
  caller: Caller,
  rows: ClusterViews,
): void {
  const { all } = rows;
  const service = requireService(rows, command.id);
  const backups = "backups" in command ? command.backups : "backup" in command ? [command.backup] : [];
  // A backup may contain a volume that the service no longer mounts. A restore would load it into another volume.
  const volumes = [...listReachableVolumes(all, service), ...backups.flatMap(listBackedUpVolumes)];
  requireOwnData(caller, service, volumes, all);
  if (backups.some((backup) => backup.service !== service.spec.Name)) requireUnprivileged(caller, service, all);
  if ("repository" in command) requireOwnRepository(caller, command.repository);
}

/** The service may have been removed, so the repository determines the stack. */
function requireOwnExport(
  { repository, service: Name, volumes }: BackupCommand & { kind: "exportBackup" },
  caller: Caller,
  { all }: ClusterViews,
): void {
  requireOwnRepository(caller, repository);
  const stack = caller.stacks?.find((each) => getRepositoryPath("", each) === repository);
  requireOwnData(caller, { spec: { Name, Labels: stack === undefined ? {} : { [stackLabel]: stack } } }, volumes, all);
  const hostPath = caller.privileged === true ? undefined : volumes.find(isHostPath);
  if (hostPath !== undefined) throw permissionError(caller, `permission to read the host path ${hostPath}`);
}

function requireOwnRun(command: { readonly id: string }, caller: Caller, { visible }: ClusterViews): void {
  const run = [...visible.backupRuns()].find(({ id }) => id === command.id);
  if (run === undefined) throw notFoundError("backup run", command.id);
  if (run.service === undefined) throw permissionError(caller, "the admin role");
}

/** The result of a backup command lists the runs that the command started, so it does not identify the target. */
function auditAs<Table extends TableName>(table: Table, action: string): AuditRule<{ readonly id: string }, Table> {
  return { table, action, getTargetId: ({ id }) => id };
}

function describeRestore({
  slot,
  backup,
  target,
}: BackupCommand & { kind: "restoreService" | "recoverService" }): readonly string[] {
  return [`replica ${slot}`, `backup ${backup.id} from ${target}`];
}

/** Describes the changes to a backup target for the audit log. Changed credentials are listed without their values. */
function describeTargetChanges(
  command: BackupCommand & { kind: "addBackupTarget" | "updateBackupTarget" },
  { before }: RowChange<"backupTarget">,
): readonly string[] {
  const { url, credentials, clusterState, allowsLocal, isDefault } = command.target;
  const created = command.kind === "updateBackupTarget" ? command.createRepository : undefined;
  const schedule =
    clusterState === undefined ? "off" : `${clusterState.schedule}, keep ${clusterState.keep ?? "default"}`;
  return [
    ...(before?.url === url ? [] : [`url ${url}`]),
    ...(before === undefined || isSame(before.credentials, credentials) ? [] : ["credentials"]),
    ...(isSame(before?.clusterState, clusterState) ? [] : [`cluster state ${schedule}`]),
    ...(before?.isDefault === isDefault ? [] : [`default ${isDefault === true}`]),
    ...(before?.allowsLocal === allowsLocal ? [] : [`allow local ${allowsLocal === true}`]),
    ...(created === undefined ? [] : [`create repository ${created}`]),
  ];
}
