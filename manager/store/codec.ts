import { assertPresent } from "../../base/assert.ts";
import type { Instant } from "../../base/clock.ts";
import { stateFormat } from "../../model/cluster/cluster.ts";
import type { Change } from "../../model/cluster/view.ts";
import type { TaskSpec } from "../../model/service/spec.ts";
import type { Task } from "../../model/task/task.ts";
import { v1 } from "../../proto/rpc.ts";
import { migrateRow } from "./migration/rows.ts";

/** The content of one Raft entry. */
export interface Entry {
  readonly nowMs: Instant;
  readonly changes: readonly Change[];
}

/** Encodes the changes of one planning cycle as a Raft entry. Rows are encoded as JSON (docs/adr/0003). */
export function encodeEntry(nowMs: Instant, changes: readonly Change[]): Uint8Array {
  const rowEncoder = new RowEncoder();
  for (const change of changes) rowEncoder.add(change);
  return rowEncoder.finish(nowMs);
}

/**
 * The inverse of encodeEntry. The bytes come from this manager's log or from another manager, so they are not
 * validated.
 */
export function decodeEntry(bytes: Uint8Array): Entry {
  const { nowMs, changes, shared } = v1.Entry.decode(bytes);
  const parts = shared.map(decodeShared);
  return { nowMs, changes: changes.map((wire) => decodeChange(wire, parts)) };
}

/** Returns the format in which an entry was written. */
export function getEntryFormat(bytes: Uint8Array): number {
  return v1.Entry.decode(bytes).changes[0]?.format || 1;
}

/**
 * Encodes rows into a Raft entry or a snapshot chunk. The fields that all tasks of a service share are encoded only
 * once, and are decoded into a single shared object.
 */
export class RowEncoder {
  readonly #changes: { table: string; id: string; row: Uint8Array; shared: number; format: number }[] = [];
  readonly #shared: Uint8Array[] = [];
  readonly #parts = new Map<TaskSpec, SharedTaskPart>();
  readonly #positionsByText = new Map<string, number>();
  #bytes = 0;

  get isEmpty(): boolean {
    return this.#changes.length === 0;
  }

  /** Returns false without adding the row if the result would exceed `bytesMax`. The first row is always added. */
  add(change: Change, bytesMax = Number.POSITIVE_INFINITY): boolean {
    const { table, id } = change;
    const part = change.table === "task" && change.row !== undefined ? this.#getPart(change.row) : emptyPart;
    const row = change.row === undefined ? noRow : encoder.encode(rowPrefix + serializeRow(change));
    const bytes = id.length + row.length + headerBytes + (part.position === undefined ? part.text.length : 0);
    if (this.#bytes + bytes > bytesMax && !this.isEmpty) return false;
    this.#bytes += bytes;
    this.#changes.push({ table, id, row, shared: part.position ?? this.#addSharedPart(part), format: stateFormat });
    return true;
  }

  finish(nowMs: Instant): Uint8Array {
    return v1.Entry.encode({ nowMs, changes: this.#changes, shared: this.#shared }).finish();
  }

  /**
   * Returns the fields that the task shares with other tasks. If these fields have already been added to the Raft
   * entry, the result includes their position.
   */
  #getPart({ spec, serviceLabels }: Task): SharedTaskPart {
    const cached = this.#parts.get(spec);
    if (cached?.position !== undefined && cached.labels === serviceLabels) return cached;
    const text = JSON.stringify({ spec, serviceLabels } satisfies SharedTaskFields);
    const part: SharedTaskPart = { text, labels: serviceLabels, position: this.#positionsByText.get(text) };
    this.#parts.set(spec, part);
    return part;
  }

  #addSharedPart(part: SharedTaskPart): number {
    part.position = this.#shared.push(encoder.encode(part.text));
    this.#positionsByText.set(part.text, part.position);
    return part.position;
  }
}

interface SharedTaskPart {
  readonly text: string;
  readonly labels?: Task["serviceLabels"];
  /**
   * The 1-based position in the entry's list of shared fields. The value is 0 if the row has no shared fields, and
   * undefined if the fields have not been added to the entry yet.
   */
  position: number | undefined;
}

const emptyPart: SharedTaskPart = { text: "", position: 0 };

/**
 * Returns the row as JSON. For a task, the spec and service labels are omitted, because they are encoded separately.
 */
export function serializeRow({ table, row }: Change): string {
  if (table !== "task" || row === undefined) return JSON.stringify(row);
  return JSON.stringify({ ...row, spec: undefined, serviceLabels: undefined });
}

/**
 * The fields that are shared by tasks with the same service and spec. These fields account for most of the size of a
 * stored task.
 */
export type SharedTaskFields = Pick<Task, "spec" | "serviceLabels">;

/**
 * Precedes the JSON of each row. Builds that have only format 1 ignore `Change.format`, but fail to parse such a row, so
 * they stop instead of misreading it.
 */
const rowPrefix = "#";
const noRow = new Uint8Array();
const encoder = new TextEncoder();
const decoder = new TextDecoder();
/** A generous estimate for field headers and the table's name. */
const headerBytes = 32;

export interface WireChange {
  readonly table?: string | null;
  readonly id?: string | null;
  readonly row?: Uint8Array | null;
  readonly shared?: number | null;
  readonly format?: number | null;
}

export function decodeShared(bytes: Uint8Array): SharedTaskFields {
  return JSON.parse(decoder.decode(bytes)) as SharedTaskFields; // The cast is safe because Skein encoded these bytes.
}

export function decodeChange(
  { table, id, row, shared, format }: WireChange,
  parts: readonly SharedTaskFields[],
): Change {
  if (row === undefined || row === null || row.length === 0) return { table, id } as Change; // The cast is safe because Skein encoded these bytes.
  const json = decoder.decode(format ? row.subarray(rowPrefix.length) : row);
  const ownFields = JSON.parse(json) as object; // The cast is safe because Skein encoded these bytes.
  const part = shared ? assertPresent(parts[shared - 1], "the shared data that a stored object refers to") : undefined;
  // The cast is safe because Skein encoded these bytes.
  const change = { table, id, row: part === undefined ? ownFields : Object.assign(ownFields, part) } as Change;
  if ((format ?? 0) >= stateFormat || change.row === undefined) return change;
  // The cast is needed because TypeScript cannot infer that the row matches the table.
  return { table, id, row: migrateRow(change.table, change.row) } as Change;
}
