import type { Instant } from "../../base/clock.ts";
import { limits } from "../../base/limit.ts";
import type { AuditBatch, AuditedChange, DeniedRequest } from "../../model/cluster/audit.ts";
import type { Command, CommandResult } from "../../model/cluster/command.ts";
import { newMeta } from "../../model/cluster/meta.ts";
import type { Rows, TableName } from "../../model/cluster/view.ts";
import type { Draft } from "../store/draft.ts";
import { type AskedCommand, changeWords, commandWords, isAsked, type Seen, tableOf } from "./asked-words.ts";
import { done } from "./check.ts";
import type { Context } from "./context.ts";

/**
 * Records a change in the audit log. It uses the change's own draft, so that a Raft entry contains both or neither.
 * Internal commands and no-op commands are not recorded.
 */
export function noteChange(
  draft: Draft,
  command: Command,
  { result, context }: { readonly result: CommandResult; readonly context: Context },
): void {
  if (command.by === undefined || !isAsked(command) || (draft.empty && command.kind !== "noteBackup")) return;
  const table = tableOf(command);
  const id = result.id ?? idIn(command) ?? draft.cluster()?.id ?? "";
  const words = wordsOf(draft, command, { before: draft.before(table, id), after: draft.get(table, id) });
  const change = { ...authorOf(command), ...words, objects: [id, ...replacedBy(draft, command)] };
  const turn = turnOf(draft, context.now);
  const { changes } = draft.get("audit", turn) ?? { changes: [] };
  draft.put("audit", { id: turn, meta: newMeta(context.now), changes: [...changes, change] });
}

/** Returns the audit row ID for this planning cycle. An earlier cycle may have had the same timestamp. */
function turnOf(draft: Draft, now: Instant): string {
  let id = String(now);
  while (draft.get("audit", id) !== undefined && !draft.touched("audit", id)) id += "+";
  return id;
}

/**
 * Records a rejected change. Repeats with the same user, command and reason share a row, so that retries cannot fill
 * the audit log.
 */
export function noteRefusal(
  draft: Draft,
  command: Command & { kind: "noteRefusal" },
  { now }: Pick<Context, "now">,
): CommandResult {
  const { refused, reason } = command;
  if (command.by === undefined || !isAsked(refused)) return done;
  const author = authorOf(command);
  const words = wordsOf(draft, refused, { before: objectOf(draft, refused), after: undefined });
  countRefusal(draft, { ...author, ...words, reason, count: 1 }, now);
  return done;
}

/** Records requests that were denied before they became commands. */
export function noteRefusedRequests(draft: Draft, requests: readonly DeniedRequest[], now: Instant): CommandResult {
  for (const request of requests) countRefusal(draft, { ...request, details: "" }, now);
  forgetRefusals(draft, [...draft.auditBatches()].filter(isRefusal));
  return done;
}

function countRefusal(draft: Draft, refusal: DeniedRequest & Pick<AuditedChange, "details">, now: Instant): void {
  const { reason, count, ...words } = refusal;
  const id = `${words.by}: ${words.asked}: ${cut(reason)}`;
  const former = draft.get("audit", id);
  const refused = { reason: cut(reason), count: (former?.changes[0]?.refused?.count ?? 0) + count };
  const meta = { ...newMeta(now), createdAt: former?.meta.createdAt ?? now };
  draft.put("audit", { id, meta, changes: [{ ...words, objects: [], refused }] });
}

/** Returns the ID of the same-named grant that a new grant replaces, because that removal is a separate event. */
function replacedBy(draft: Draft, { kind }: Command): readonly string[] {
  if (kind !== "putGrant") return [];
  return draft.changes().flatMap(({ table, id, row }) => (table === "grant" && row === undefined ? [id] : []));
}

function authorOf({ by = "", askedFrom }: Pick<Command, "by" | "askedFrom">): Pick<AuditedChange, "by" | "from"> {
  return { by: cut(by), ...(askedFrom !== undefined && { from: cut(askedFrom) }) };
}

function wordsOf(draft: Draft, command: AskedCommand, seen: Seen): Pick<AuditedChange, "asked" | "details"> {
  return { asked: cut(commandWords(command, seen)), details: cut(changeWords(command, seen, draft).join(", ")) };
}

/** Returns the command's target object. */
function objectOf(draft: Draft, command: AskedCommand): Rows[TableName] | undefined {
  if (command.kind === "updateCluster") return draft.cluster();
  const id = idIn(command);
  return id === undefined ? undefined : draft.get(tableOf(command), id);
}

function idIn(command: AskedCommand): string | undefined {
  if ("nodeId" in command) return command.nodeId;
  return "id" in command ? command.id : undefined;
}

function cut(text: string): string {
  return text.length <= limits.auditedTextMax ? text : `${text.slice(0, limits.auditedTextMax)}…`;
}

/** Trims the audit log to its limits, oldest first. Denials are evicted first from the user who has the most. */
export function forgetAudited(draft: Draft, now: Instant): void {
  const rows = [...draft.auditBatches()];
  const made = rows.filter((row) => !isRefusal(row));
  // Rows are ordered by creation, so iterating in reverse keeps the newest.
  let kept = 0;
  for (const { id, meta, changes } of made.toReversed()) {
    // Keeps this cycle's rows, because events take their author from them.
    if (kept >= limits.auditedChangesMax && meta.createdAt < now) draft.drop("audit", id);
    kept += changes.length;
  }
  if (rows.length - made.length > limits.auditedRefusalsMax) forgetRefusals(draft, rows.filter(isRefusal));
}

function isRefusal({ changes }: AuditBatch): boolean {
  return changes[0]?.refused !== undefined;
}

function forgetRefusals(draft: Draft, refused: readonly AuditBatch[]): void {
  const sorted = refused.toSorted((left, right) => left.meta.updatedAt - right.meta.updatedAt);
  const users = [...Map.groupBy(sorted, ({ changes }) => changes[0]?.by).values()].map((rows) => ({ rows, gone: 0 }));
  for (let surplus = refused.length - limits.auditedRefusalsMax; surplus > 0; surplus -= 1) {
    const left = (user: (typeof users)[number]): number => user.rows.length - user.gone;
    const busiest = users.reduce((most, user) => (left(user) > left(most) ? user : most));
    draft.drop("audit", busiest.rows[busiest.gone]?.id ?? "");
    busiest.gone += 1;
  }
}
