import { assert } from "../../base/assert.ts";
import type { Instant } from "../../base/clock.ts";
import type { Meta } from "../../model/cluster/meta.ts";
import type { Change, Rows, TableName } from "../../model/cluster/view.ts";
import type { IndexName } from "./index.ts";
import { emptyTables, type IndexedView, type IsHidden, Reads } from "./reads.ts";
import { Table } from "./table.ts";

/** The committed rows. */
export interface State extends IndexedView {
  /** Raft index of the entry that was applied last. */
  readonly index: number;
  /** The number of rows in a table, without a look at any of them. */
  count(table: TableName): number;
  /** The names of all tables, including those that only a newer version knows. */
  readonly tableNames: readonly TableName[];
}

type Row = Rows[TableName];

export interface AppliedChange {
  readonly change: Change;
  readonly before?: Row;
  /** Who asked for the change of this row; absent if nobody did. */
  readonly by?: string;
  /** The entry's time. */
  readonly at: Instant;
}

/** The state of a new cluster: no rows at all. */
export function createState(): State {
  return new Committed();
}

/**
 * Applies an entry. Nothing else writes to the committed state. All managers must come to the same result, so this
 * function reads nothing but its two arguments. Every row that is put gets the entry's index as version and its time as
 * updatedAt. Returns the changes, each with the row before.
 */
export function apply(
  state: State,
  entry: { readonly index: number; readonly nowMs: Instant; readonly changes: readonly Change[] },
): readonly AppliedChange[] {
  assert(state instanceof Committed, "apply writes to committed state, not to a draft");
  assert(entry.index > state.index, `entries arrive in order: ${entry.index} comes after ${state.index}`);
  const { index, nowMs: at } = entry;
  const stamp = stamper(index, at);
  const authors = authorsIn(entry.changes);
  const applied = entry.changes.map((change) => {
    const stamped = stamp(change);
    const before = alter(state, stamped);
    const by = authors?.get(change.id);
    if (by !== undefined)
      return before === undefined ? { change: stamped, at, by } : { change: stamped, before, at, by };
    return before === undefined ? { change: stamped, at } : { change: stamped, before, at };
  });
  state.index = index;
  return applied;
}

/** The users who have asked for this entry, by the ids of the rows that they have changed. Most entries have none. */
function authorsIn(changes: readonly Change[]): ReadonlyMap<string, string> | undefined {
  let authors: Map<string, string> | undefined;
  for (const { table, row } of changes) {
    if (table !== "audit" || row === undefined) continue;
    authors ??= new Map();
    for (const { by, objects } of row.changes) for (const id of objects) authors.set(id, by);
  }
  return authors;
}

/** A state rebuilt from rows that were committed before, versions and all. For snapshots. */
export function stateOf(rows: Iterable<Change>, index: number): State {
  const state = new Committed();
  for (const change of rows) alter(state, change);
  state.index = index;
  return state;
}

class Committed extends Reads implements State {
  index = 0;
  readonly tables = emptyTables("always");

  count(table: TableName): number {
    return this.tables[table].size;
  }
  get tableNames(): readonly TableName[] {
    return Object.keys(this.tables) as TableName[]; // Other tables have rows as well.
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
    isHidden?: IsHidden<Name>,
  ): boolean {
    return this.tables[table].has(index, key, isHidden);
  }
}

/** Rows with the same createdAt share one `meta`: that holds for most rows of an entry, and there are very many. */
function stamper(version: number, updatedAt: Instant): (change: Change) => Change {
  let meta: Meta = { version, createdAt: updatedAt, updatedAt };
  return ({ table, id, row }) => {
    if (row === undefined) return { table, id };
    const { createdAt, specIndex } = row.meta;
    if (specIndex !== undefined) {
      const own: Meta = { version, createdAt, updatedAt, specIndex: specIndex === 0 ? version : specIndex };
      return { table, id, row: { ...row, meta: own } } as Change; // See below.
    }
    if (createdAt !== meta.createdAt) meta = { version, createdAt, updatedAt };
    return { table, id, row: { ...row, meta } } as Change; // TypeScript loses that table and row belong together.
  };
}

/** Writes one change. Returns the row before. */
function alter(state: Committed, { table, id, row }: Change): Row | undefined {
  // While a cluster is upgraded, a newer leader may write to a table that this version does not know. Its rows are kept
  // for the versions that do.
  if (!Object.hasOwn(state.tables, table)) Object.assign(state.tables, { [table]: new Table({}, "always") });
  return row === undefined ? state.tables[table].drop(id) : write(state, table, row);
}

function write<Name extends TableName>(state: Committed, table: Name, row: Row): Row | undefined {
  return state.tables[table].put(row as Rows[Name]); // TypeScript loses that table and row belong together.
}
