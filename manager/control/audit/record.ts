import type { Instant } from "../../../base/clock.ts";
import { sum } from "../../../base/collections.ts";
import { type AuditBatch, type AuditedChange, type DeniedRequest, isRejection } from "../../../model/cluster/audit.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import type { Rows, TableName } from "../../../model/cluster/view.ts";
import { limits } from "../../../model/shared/limit.ts";
import type { Draft } from "../../store/draft.ts";
import { done } from "../check.ts";
import type { AuditRule, RowChange } from "../commands/definition.ts";
import type { Context } from "../context.ts";
import { describeCommand } from "./describe.ts";
import { findAuditedStack, findRequestedStack } from "./stack.ts";

/**
 * Records a change in the audit log. The record is written in the same transaction as the change, so that a Raft entry
 * contains both or neither. Internal commands and commands that change nothing are not recorded.
 */
export function recordChange(
  draft: Draft,
  command: Command,
  rule: AuditRule<Command> | undefined,
  { result, context }: { readonly result: CommandResult; readonly context: Context },
): void {
  if (command.by === undefined || rule === undefined || (draft.empty && rule.isReadOnly !== true)) return;
  const { table } = rule;
  const id = rule.getTargetId?.(command) ?? result.id ?? getTargetId(command, table) ?? draft.cluster()?.id ?? "";
  const description = describeForAudit(draft, command, rule, {
    before: draft.before(table, id),
    after: draft.get(table, id),
    result,
  });
  const change = { ...getAuthor(command), ...description, objects: [id, ...getReplacedGrantIds(draft, command)] };
  const isRepeatable = command.kind === "forwardPort" || command.kind === "startSession";
  if (isRepeatable && wasRecordedRecently(draft, change, context.now)) return;
  const rowId = getAuditRowId(draft, context);
  const { changes } = draft.get("audit", rowId) ?? { changes: [] };
  draft.put("audit", { id: rowId, meta: newMeta(context.now), changes: [...changes, change] });
}

const repeatIntervalMs = 3_600_000;

/**
 * Whether the same action was recorded recently. This check keeps repeated port forwards and sign-ins out of the audit
 * log. A client can request thousands of them, and their records would displace all other entries.
 */
function wasRecordedRecently(draft: Draft, { by, from, asked, details }: AuditedChange, now: Instant): boolean {
  const isSame = (other: AuditedChange): boolean =>
    other.by === by &&
    other.from === from &&
    other.asked === asked &&
    other.details === details &&
    other.refused === undefined;
  return [...draft.auditBatches()].some(
    ({ meta, changes }) => Math.abs(now - meta.createdAt) < repeatIntervalMs && changes.some(isSame),
  );
}

/**
 * Returns the ID of the audit record for the current planning cycle. The ID is the timestamp, with a suffix if an
 * earlier cycle had the same timestamp, or if the record is full. Each change copies its record, so one record for all
 * commands of a large deploy would take quadratic time.
 */
function getAuditRowId(draft: Draft, { now, auditId }: Context): string {
  for (let id = auditId ?? String(now); ; id += "+") {
    const row = draft.get("audit", id);
    if (row === undefined || (row.changes.length < rowChangesMax && draft.touched("audit", id))) return id;
  }
}

const rowChangesMax = 1_000;

/**
 * Records a rejected change. Rejections with the same user, command and reason are merged into one record, so that
 * retries cannot fill the audit log.
 */
export function recordRejection(
  draft: Draft,
  command: Command & { kind: "noteRefusal" },
  rule: AuditRule<Command> | undefined,
  { now }: Pick<Context, "now">,
): CommandResult {
  const { refused: rejected, reason } = command;
  if (command.by === undefined || rule === undefined || rule.isExpected?.(rejected, reason) === true) return done;
  const author = getAuthor(command);
  const description = describeForAudit(draft, rejected, rule, {
    before: getTargetRow(draft, rejected, rule),
    after: undefined,
  });
  countRejection(draft, { ...author, ...description, reason, count: 1 }, now);
  return done;
}

/** Records requests that were denied before they became commands. */
export function recordDeniedRequests(draft: Draft, requests: readonly DeniedRequest[], now: Instant): CommandResult {
  for (const request of requests)
    countRejection(draft, { ...request, details: "", ...toStackField(findRequestedStack(draft, request.asked)) }, now);
  trimRejections(draft, [...draft.auditBatches()].filter(isRejection));
  return done;
}

function countRejection(
  draft: Draft,
  rejection: DeniedRequest & Pick<AuditedChange, "details" | "stack">,
  now: Instant,
): void {
  const { reason, count, ...description } = rejection;
  const id = `${description.by}: ${description.asked}: ${truncate(reason)}`;
  const existing = draft.get("audit", id);
  const rejected = { reason: truncate(reason), count: (existing?.changes[0]?.refused?.count ?? 0) + count };
  const meta = { ...newMeta(now), createdAt: existing?.meta.createdAt ?? now };
  draft.put("audit", { id, meta, changes: [{ ...description, objects: [], refused: rejected }] });
}

/**
 * If a new grant replaces a grant with the same name, returns the ID of the old grant. The audit record needs this ID,
 * because the old grant's removal is reported as a separate event.
 */
function getReplacedGrantIds(draft: Draft, { kind }: Command): readonly string[] {
  if (kind !== "putGrant") return [];
  return draft.changes().flatMap(({ table, id, row }) => (table === "grant" && row === undefined ? [id] : []));
}

function getAuthor({ by = "", isAutomatic, askedFrom }: Command): Pick<AuditedChange, "by" | "isAutomatic" | "from"> {
  return {
    by: truncate(by),
    ...(isAutomatic && { isAutomatic }),
    ...(askedFrom !== undefined && { from: truncate(askedFrom) }),
  };
}

function describeForAudit(
  draft: Draft,
  command: Command,
  rule: AuditRule<Command>,
  rowChange: RowChange,
): Pick<AuditedChange, "asked" | "details" | "stack"> {
  return {
    asked: truncate(describeCommand(command, rule, rowChange)),
    details: truncate(rule.getDetails?.(command, rowChange, draft).join(", ") ?? ""),
    ...toStackField(findAuditedStack(draft, command, rule, rowChange.after ?? rowChange.before)),
  };
}

function toStackField(stack: string): Pick<AuditedChange, "stack"> {
  return stack === "" ? {} : { stack: truncate(stack) };
}

/** Returns the command's target object. */
function getTargetRow(draft: Draft, command: Command, rule: AuditRule<Command>): Rows[TableName] | undefined {
  if (rule.table === "cluster") return draft.cluster();
  const id = rule.getTargetId?.(command) ?? getTargetId(command, rule.table);
  return id === undefined ? undefined : draft.get(rule.table, id);
}

function getTargetId(command: Command, table: TableName): string | undefined {
  // In a command for another object, such as a move, `nodeId` is only a parameter.
  if ("nodeId" in command && (table === "node" || !("id" in command))) return command.nodeId;
  return "id" in command ? command.id : undefined;
}

function truncate(text: string): string {
  return text.length <= limits.auditedTextMax ? text : `${text.slice(0, limits.auditedTextMax)}…`;
}

/**
 * Deletes the oldest entries until the audit log is within its size limits. When denied requests are trimmed, the
 * entries of the user with the most denials are deleted first.
 */
export function trimAuditLog(draft: Draft, now: Instant): void {
  const rows = [...draft.auditBatches()];
  const successfulRows = rows.filter((row) => !isRejection(row));
  // Rows are ordered by creation, so iterating in reverse keeps the newest.
  let keptCount = 0;
  // The records of one Raft entry are deleted together.
  for (const entry of [...Map.groupBy(successfulRows, ({ meta }) => meta.version).values()].reverse()) {
    // Never delete audit records that were written in this planning cycle. They are still needed to determine the
    // author of each event.
    for (const { id, meta } of entry)
      if (keptCount >= limits.auditedChangesMax && meta.createdAt < now) draft.drop("audit", id);
    keptCount += sum(entry.map(({ changes }) => changes.length));
  }
  if (rows.length - successfulRows.length > limits.auditedDenialsMax) trimRejections(draft, rows.filter(isRejection));
}

function trimRejections(draft: Draft, rejected: readonly AuditBatch[]): void {
  const sorted = rejected.toSorted((left, right) => left.meta.updatedAt - right.meta.updatedAt);
  const users = [...Map.groupBy(sorted, ({ changes }) => changes[0]?.by).values()].map((rows) => ({ rows, gone: 0 }));
  for (let surplus = rejected.length - limits.auditedDenialsMax; surplus > 0; surplus -= 1) {
    const countRemaining = (user: (typeof users)[number]): number => user.rows.length - user.gone;
    const busiestUser = users.reduce((most, user) => (countRemaining(user) > countRemaining(most) ? user : most));
    draft.drop("audit", busiestUser.rows[busiestUser.gone]?.id ?? "");
    busiestUser.gone += 1;
  }
}
