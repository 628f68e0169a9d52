import type { Instant } from "../../../base/clock.ts";
import type { ClockJump } from "../../../model/cluster/clock-jump.ts";
import type { Rows, TableName, View } from "../../../model/cluster/view.ts";
import { limits } from "../../../model/shared/limit.ts";
import { getOldCopy } from "../../../model/volume/copy-state.ts";
import type { Draft } from "../../store/draft.ts";
import { countJsonBytes } from "../../store/entry-size.ts";
import { tableNames } from "../../store/index.ts";
import { type ClockChange, minClockJumpMs } from "./clock.ts";

/*
 * Applies a change of the leader's time to the cluster state. A forward jump is only recorded. After a backward jump,
 * the times in the future move back with the clock, so that no delay, window or timeout waits for the old clock.
 */

const maxJumps = 8;

/** The names of the fields that hold a time. A new field needs no entry here if its name follows the convention. */
const timeField = /(?:At|Since)$|^(?:at|since|until|startAfter|timestamp|away|recentDowns|jobLastExecution)$/;

/** The fields that never move, with everything in them. */
const fixedFields: ReadonlySet<string> = new Set([
  "spec",
  // Counters that only grow, and that nodes store too.
  "decidedAt",
  "mark",
  // Times in certificates and backup repositories, which keep their wrong dates.
  "certificate",
  "removedNodes",
  "lastGoodAt",
  "clockJumps",
]);

/** The certificate planner detects times in the future itself, because most of its times come from a CA. */
const fixedTables: readonly TableName[] = ["certificate", "volumeReport"];

/** A new leader detects a backward jump in these tables, so their rows move last. See `getLastWriteTime`. */
const lastTables: readonly TableName[] = ["task", "service", "node", "cluster"];

/** Writes as much of the change as fits into one Raft entry. Returns whether the change is complete. */
export function applyClockChange(draft: Draft, change: ClockChange): boolean {
  const { from, to, isCorrection } = change;
  const jumps = draft.cluster()?.clockJumps ?? [];
  if (to > from) return setJumps(draft, [...jumps, { at: to, byMs: to - from }]);
  const undone = isCorrection ? jumps.filter(({ at }) => at > to) : [];
  let bytes = 0;
  for (const table of [...tableNames.filter((name) => !lastTables.includes(name)), ...lastTables]) {
    if (fixedTables.includes(table)) continue;
    // The store sets `updatedAt` when it applies a row, so the next entry skips this row.
    for (const row of [...draft.all(table)].filter(({ meta }) => meta.updatedAt > to)) {
      if (bytes >= limits.entryBytesMax / 2 && table !== "cluster") return false;
      bytes += countJsonBytes(row);
      draft.put(table, {
        ...moveTimes(row, { ...change, undone, retainedSince: getRetentionStart(draft, table, row) }),
      });
    }
  }
  // A boot with a wrong clock also skips the time without power, which is still unconfirmed.
  const skippedMs = to - Math.min(...undone.map(({ at, byMs }) => at - byMs));
  const remainder = skippedMs >= minClockJumpMs ? [{ at: to, byMs: skippedMs }] : [];
  return setJumps(draft, [...jumps.filter(({ at }) => at <= to), ...remainder]);
}

function setJumps(draft: Draft, jumps: readonly ClockJump[]): true {
  const cluster = draft.cluster();
  if (cluster !== undefined) draft.put("cluster", { ...cluster, clockJumps: jumps.slice(-maxJumps) });
  return true;
}

interface Rewind extends ClockChange {
  readonly undone: readonly ClockJump[];
  /** The start of the period that ends with the row's `expiresAt`. */
  readonly retainedSince: Instant | undefined;
}

/** Returns the same object if nothing in it has moved. */
function moveTimes<Value>(value: Value, rewind: Rewind, name = ""): Value {
  // The casts are safe, because only the values of numbers change.
  if (typeof value === "number") return timeField.test(name) ? (moveTime(value, rewind) as Value) : value;
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return value;
  const fields: Readonly<Record<string, unknown>> = value as Record<string, unknown>;
  const moved = Object.entries(fields).map(([key, field]) => {
    const isFixed = fixedFields.has(key) || keepsRetention(key, fields, rewind);
    return [key, isFixed ? field : moveTimes(field, rewind, Array.isArray(value) ? name : key)] as const;
  });
  if (moved.every(([key, field]) => field === fields[key])) return value;
  return (Array.isArray(value) ? moved.map(([, field]) => field) : Object.fromEntries(moved)) as Value;
}

/** A time from before an undone jump was right, so that jump is added back. */
function moveTime(time: Instant, { from, to, undone }: Rewind): Instant {
  if (time <= to) return time;
  const laterJumpsMs = undone.reduce((sum, { at, byMs }) => (at > time ? sum + byMs : sum), 0);
  const moved = time + Math.min(0, to - from + laterJumpsMs);
  return time <= from && laterJumpsMs === 0 ? Math.min(moved, to) : moved;
}

/**
 * Whether the field decides when a token or a copy of data expires, and must stay. It moves only if the period is known
 * to have started under a wrong clock.
 */
function keepsRetention(key: string, fields: Readonly<Record<string, unknown>>, rewind: Rewind): boolean {
  if (key !== "expiresAt" && key !== "retiredAt") return false;
  const start = rewind.retainedSince ?? fields["retiredAt"] ?? fields["createdAt"];
  if (typeof start !== "number") return false; // A short lease.
  return !rewind.isCorrection || start <= rewind.to;
}

function getRetentionStart(view: View, table: TableName, { id, meta }: Rows[TableName]): Instant | undefined {
  if (table === "volume") return getOldCopy(view.volume(id))?.since ?? 0;
  if (table === "stack") return view.stack(id)?.preview?.renewedAt;
  return table === "grant" ? meta.createdAt : undefined;
}
