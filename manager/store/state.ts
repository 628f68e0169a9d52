import { assert } from "../../base/assert.ts";
import type { Instant } from "../../base/clock.ts";
import type { Meta } from "../../model/cluster/meta.ts";
import type { Change, Rows, TableName } from "../../model/cluster/view.ts";
import type { IndexName } from "./index.ts";
import { BaseView, emptyTables, type HiddenRowPredicate, type IndexedView } from "./reads.ts";
import { Table } from "./table.ts";

/** The committed cluster state. */
export interface State extends IndexedView {
  /** The Raft index of the last applied entry. */
  readonly index: number;
  /** Returns the number of rows in a table in constant time. */
  count(table: TableName): number;
  /** The names of all tables, including tables that only a newer version supports. */
  readonly tableNames: readonly TableName[];
}

type Row = Rows[TableName];

export interface AppliedChange {
  readonly change: Change;
  readonly before?: Row;
  /** The user who requested the change, if any. */
  readonly by?: string;
  /** The entry's time. */
  readonly at: Instant;
}

/** Creates the empty state of a new cluster. */
export function createState(): State {
  return new CommittedState();
}

/**
 * Applies an entry. This is the only function that writes to the committed state. It must be deterministic, so it reads
 * only its two arguments. Each written row gets the entry's index as its version and the entry's time as `updatedAt`.
 * Returns the changes, each with the previous row.
 */
export function apply(
  state: State,
  entry: { readonly index: number; readonly nowMs: Instant; readonly changes: readonly Change[] },
): readonly AppliedChange[] {
  assert(
    state instanceof CommittedState,
    "entries must be applied to the committed state, not to an uncommitted draft",
  );
  assert(entry.index > state.index, `entries are applied in order: ${entry.index} must be greater than ${state.index}`);
  const { index, nowMs: at } = entry;
  const stamp = createStamper(index, at);
  const authors = findAuthors(entry.changes);
  const applied = entry.changes.map((change) => {
    const stampedChange = stamp(change);
    const before = applyChange(state, stampedChange);
    const by = authors?.get(change.id);
    if (by !== undefined)
      return before === undefined ? { change: stampedChange, at, by } : { change: stampedChange, before, at, by };
    return before === undefined ? { change: stampedChange, at } : { change: stampedChange, before, at };
  });
  state.index = index;
  return applied;
}

/**
 * Maps the ID of each changed row to the user who requested the change. Most Raft entries contain no changes by users.
 */
function findAuthors(changes: readonly Change[]): ReadonlyMap<string, string> | undefined {
  let authors: Map<string, string> | undefined;
  for (const { table, row } of changes) {
    if (table !== "audit" || row === undefined) continue;
    authors ??= new Map();
    for (const { by, objects } of row.changes) for (const id of objects) authors.set(id, by);
  }
  return authors;
}

/** Rebuilds a state from the rows of a snapshot, keeping their versions. */
export function restoreState(rows: Iterable<Change>, index: number): State {
  const state = new CommittedState();
  for (const change of rows) applyChange(state, change);
  state.index = index;
  return state;
}

class CommittedState extends BaseView implements State {
  index = 0;
  readonly tables = emptyTables("always");

  count(table: TableName): number {
    return this.tables[table].size;
  }
  get tableNames(): readonly TableName[] {
    // This includes tables written by newer versions, whose rows must be preserved.
    return Object.keys(this.tables) as TableName[];
  }
  override get<Name extends TableName>(table: Name, id: string): Rows[Name] | undefined {
    return this.tables[table].get(id);
  }
  override all<Name extends TableName>(table: Name): Iterable<Rows[Name]> {
    return this.tables[table].all();
  }
  override find<Name extends TableName>(table: Name, index: IndexName<Name>, key: string): readonly Rows[Name][] {
    return this.tables[table].find(index, key);
  }
  override has<Name extends TableName>(
    table: Name,
    index: IndexName<Name>,
    key: string,
    isHidden?: HiddenRowPredicate<Name>,
  ): boolean {
    return this.tables[table].has(index, key, isHidden);
  }
  override listKeys<Name extends TableName>(table: Name, index: IndexName<Name>, group: string): readonly string[] {
    return this.tables[table].listKeys(index, group);
  }
}

/**
 * Returns a function that sets the version and update time of a changed row. To save memory, rows with the same
 * `createdAt` share one `meta` object. This applies to most rows in an entry.
 */
function createStamper(version: number, updatedAt: Instant): (change: Change) => Change {
  let meta: Meta = { version, createdAt: updatedAt, updatedAt };
  return ({ table, id, row }) => {
    if (row === undefined) return { table, id } as Change; // TypeScript matches no union this large.
    const { createdAt, specIndex } = row.meta;
    if (specIndex !== undefined) {
      const own: Meta = { version, createdAt, updatedAt, specIndex: specIndex === 0 ? version : specIndex };
      // The cast is needed because TypeScript cannot infer that the row matches the table.
      return { table, id, row: { ...row, meta: own } } as Change;
    }
    if (createdAt !== meta.createdAt) meta = { version, createdAt, updatedAt };
    // The cast is needed because TypeScript cannot infer that the row matches the table.
    return { table, id, row: { ...row, meta } } as Change;
  };
}

/** Writes one change and returns the previous row. */
function applyChange(state: CommittedState, { table, id, row }: Change): Row | undefined {
  // During an upgrade, a newer leader may write to a table that this version does not support. Keep the rows of such a
  // table, so that newer versions can use them.
  if (!Object.hasOwn(state.tables, table)) Object.assign(state.tables, { [table]: new Table({}, "always") });
  return row === undefined ? state.tables[table].drop(id) : write(state, table, row);
}

function write<Name extends TableName>(state: CommittedState, table: Name, row: Row): Row | undefined {
  // The cast is needed because TypeScript cannot infer that the row matches the table.
  return state.tables[table].put(row as Rows[Name]);
}
