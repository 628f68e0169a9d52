import type { Alert } from "../../model/api/responses.ts";
import type { AccessLogLine } from "../../model/api/route-responses.ts";
import type { ServiceMove } from "../../model/api/volume-responses.ts";
import type { BackupCondition, BackupList, BackupStatus, BackupSummary } from "../../model/backup/api.ts";
import type { Api } from "../api/api.ts";
import { CliError } from "../error.ts";

/* Fallbacks for older managers that omit a field of a response, or ignore a field of a request. */

/** Recognizes a temporary 503 response by its message, because older managers do not send a Retry-After header. */
export function isLeaderlessMessage(reason: string): boolean {
  return reason.includes("does not have a leader");
}

/** An older leader ignores the `From` field of a restore request, and selects one of the service's own backups. */
export function requireRestoreSource(requestedService: string | undefined, plannedService: string | undefined): void {
  if (requestedService !== undefined && plannedService !== requestedService)
    throw new CliError("the managers do not support --from: upgrade Skein on the managers");
}

/** An older leader ignores the `Logs` field when it adds a webhook, so this function reads the webhook back. */
export async function requireAlertLogs(api: Api, id: string): Promise<void> {
  const alerts = await api.get<readonly Alert[]>("/skein/v1/alerts");
  if (alerts.some(({ ID, Logs }) => ID === id && Logs !== true))
    throw new CliError("the webhook was added without --logs, because the leader runs an older version of Skein");
}

/**
 * Whether this status shows that the leader waits for the moved task. A leader that runs an older version completes the
 * move without waiting, so the client has to wait instead.
 */
export function isLeaderWaitingForTask({ State }: ServiceMove): boolean {
  return State === "starting";
}

/** Managers that run an older version report only `Problems`, without the condition that caused them. */
export function getBackupCondition({ Condition, Problems }: BackupStatus): BackupCondition | undefined {
  return Condition ?? (Problems.length > 0 ? "backup-failed" : undefined);
}

/** A leader that runs an older version does not report which task handled a request. */
export function hasTaskAttribution(entries: readonly AccessLogLine[]): boolean {
  return entries.every(({ Backend }) => Backend === "") || entries.some(({ TaskID }) => TaskID);
}

/** Filters log lines by time in the client, because a leader that runs an older version ignores `until`. */
export function dropLinesAfter<Line extends { readonly at: string; readonly isWarning?: boolean | undefined }>(
  lines: readonly Line[],
  until: number | undefined,
): readonly Line[] {
  return lines.filter(({ at, isWarning }) => until === undefined || isWarning || !(Date.parse(at) > until));
}

/** Older managers ignore `warnings=true`, and return only the backups. */
export type BackupListReply = BackupList | readonly BackupSummary[];

export function toBackupList(reply: BackupListReply): BackupList {
  return "Backups" in reply ? reply : { Backups: reply, Warnings: [] };
}

/** Older managers ignore `prune`. Their reply must not be mistaken for a prune that removes nothing. */
export function requireExpiredBackups({ Backups, Expired }: BackupList): readonly BackupSummary[] {
  if (Expired === undefined) throw new CliError("the managers do not support --dry-run: upgrade Skein on the managers");
  return Backups.filter(({ ID }) => Expired.includes(ID));
}
