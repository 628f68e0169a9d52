import type { Meta } from "../../model/cluster/meta.ts";
import type { Change, Rows, TableName } from "../../model/cluster/view.ts";
import { type IndexName, tableNames } from "./index.ts";
import { BaseView, emptyTables, type HiddenRowPredicate, type IndexedView } from "./reads.ts";

/**
 * A transaction. It holds uncommitted writes on top of a view of the cluster state. The writes are not visible outside
 * the transaction until Raft commits them.
 */
export interface Draft extends IndexedView {
  put<Name extends TableName>(table: Name, row: Rows[Name]): void;
  /** Like `put`, but skips the lookup for callers that already have the current row. */
  replace<Name extends TableName>(table: Name, before: Rows[Name] | undefined, row: Rows[Name]): void;
  drop(table: TableName, id: string): void;
  /** Returns one change per row, even if the row was written several times. */
  changes(): readonly Change[];
  /** True if nothing was written. */
  readonly empty: boolean;
  /**
   * Whether this draft or a parent draft has written or deleted the row. If so, the row differs from its committed
   * version.
   */
  touched(table: TableName, id: string): boolean;
  /** The underlying view. */
  readonly base: IndexedView;
  /** Returns the row as it was before this draft's writes. */
  before<Name extends TableName>(table: Name, id: string): Rows[Name] | undefined;
  /** Calls `listener` for every subsequent write. Only one listener is supported. */
  onWrite(listener: (write: Write) => void): void;
}

/** A row before and after a write. Either side is undefined if the row does not exist. */
export type Write = {
  readonly [Table in TableName]: {
    readonly table: Table;
    readonly id: string;
    readonly before: Rows[Table] | undefined;
    readonly after: Rows[Table] | undefined;
  };
}[TableName];

/**
 * Creates a draft on top of `base`. `base` may itself be a draft, and must not be modified while the new draft is in
 * use.
 */
export function createDraft(base: IndexedView): Draft {
  return new OverlayDraft(base);
}

/** Copies the changes of the nested draft `subDraft` into its parent `draft`. */
export function mergeDraft(draft: Draft, subDraft: Draft): void {
  for (const change of subDraft.changes()) {
    if (change.row === undefined) draft.drop(change.table, change.id);
    else put(draft, change.table, change.row);
  }
}

/**
 * Records the version at which the spec of a node or service last changed. The object's own version cannot be used for
 * this, because it also changes when the managers update the status. A version conflict should occur only if another
 * user has changed the spec.
 */
function withSpecIndex<Row extends { readonly meta: Meta; readonly spec?: unknown }>(
  before: Row | undefined,
  row: Row,
): Row {
  const isNew = before === undefined || before.spec !== row.spec;
  const specIndex = isNew ? 0 : (before.meta.specIndex ?? before.meta.version);
  return row.meta.specIndex === specIndex ? row : { ...row, meta: { ...row.meta, specIndex } };
}

class OverlayDraft extends BaseView implements Draft {
  readonly base: IndexedView;
  readonly #written = emptyTables("lazy");
  readonly #dropped = new Map<TableName, Set<string>>();
  /** The cached result of `changes()`, valid until the next write. */
  #changes: readonly Change[] | undefined;
  #listener: ((write: Write) => void) | undefined;

  constructor(base: IndexedView) {
    super();
    this.base = base;
  }

  put<Name extends TableName>(table: Name, row: Rows[Name]): void {
    this.replace(table, this.get(table, row.id), row);
  }

  replace<Name extends TableName>(table: Name, before: Rows[Name] | undefined, row: Rows[Name]): void {
    if (before === row) return;
    const after = table === "node" || table === "service" ? withSpecIndex(before, row) : row;
    this.#changes = undefined;
    this.#dropped.get(table)?.delete(row.id);
    this.#written[table].put(after);
    this.#listener?.({ table, id: row.id, before, after } as Write); // The signature guarantees that the rows belong to the table.
  }

  drop(table: TableName, id: string): void {
    const before = this.get(table, id);
    if (before === undefined) return;
    this.#changes = undefined;
    this.#written[table].drop(id);
    if (this.base.get(table, id) !== undefined) this.#markDropped(table, id);
    this.#listener?.({ table, id, before, after: undefined } as Write); // The signature guarantees that the row belongs to the table.
  }

  before<Name extends TableName>(table: Name, id: string): Rows[Name] | undefined {
    return this.base.get(table, id);
  }

  onWrite(listener: (write: Write) => void): void {
    this.#listener = listener;
  }

  #markDropped(table: TableName, id: string): void {
    const dropped = this.#dropped.get(table);
    if (dropped === undefined) this.#dropped.set(table, new Set([id]));
    else dropped.add(id);
  }

  changes(): readonly Change[] {
    this.#changes ??= this.#collectChanges();
    return this.#changes;
  }

  #collectChanges(): readonly Change[] {
    const changes: Change[] = [];
    for (const table of tableNames) {
      for (const id of this.#dropped.get(table) ?? []) changes.push({ table, id } as Change); // TypeScript matches no union this large.
      for (const row of this.#written[table].all()) {
        changes.push({ table, id: row.id, row } as Change); // The cast is safe because the row comes from this table.
      }
    }
    return changes;
  }

  get empty(): boolean {
    return tableNames.every((table) => this.#isUntouched(table));
  }

  touched(table: TableName, id: string): boolean {
    if (this.#written[table].get(id) !== undefined || this.#dropped.get(table)?.has(id) === true) return true;
    return this.base instanceof OverlayDraft && this.base.touched(table, id);
  }

  override get<Name extends TableName>(table: Name, id: string): Rows[Name] | undefined {
    const written = this.#written[table].get(id);
    if (written !== undefined) return written;
    return this.#dropped.get(table)?.has(id) === true ? undefined : this.base.get(table, id);
  }

  override all<Name extends TableName>(table: Name): Iterable<Rows[Name]> {
    const found = this.base.all(table);
    return this.#isUntouched(table) ? found : this.#mergeRows(table, found, this.#written[table].all());
  }

  override find<Name extends TableName>(table: Name, index: IndexName<Name>, key: string): readonly Rows[Name][] {
    const found = this.base.find(table, index, key);
    return this.#isUntouched(table) ? found : this.#mergeRows(table, found, this.#written[table].find(index, key));
  }

  override has<Name extends TableName>(
    table: Name,
    index: IndexName<Name>,
    key: string,
    isHidden?: HiddenRowPredicate<Name>,
  ): boolean {
    const written = this.#written[table];
    if (written.has(index, key, isHidden)) return true;
    if (this.#isUntouched(table)) return this.base.has(table, index, key, isHidden);
    const dropped = this.#dropped.get(table);
    return this.base.has(table, index, key, (row) => {
      return written.get(row.id) !== undefined || dropped?.has(row.id) === true || isHidden?.(row) === true;
    });
  }

  override listKeys<Name extends TableName>(table: Name, index: IndexName<Name>, group: string): readonly string[] {
    const keys = this.base.listKeys(table, index, group);
    return this.#isUntouched(table) ? keys : [...new Set([...keys, ...this.#written[table].listKeys(index, group)])];
  }

  #isUntouched(table: TableName): boolean {
    return this.#written[table].size === 0 && !this.#dropped.get(table)?.size;
  }

  #mergeRows<Name extends TableName>(table: Name, base: Iterable<Rows[Name]>, own: Iterable<Rows[Name]>): Rows[Name][] {
    const written = this.#written[table];
    const dropped = this.#dropped.get(table);
    const rows: Rows[Name][] = [];
    for (const row of base) if (written.get(row.id) === undefined && dropped?.has(row.id) !== true) rows.push(row);
    for (const row of own) rows.push(row);
    return rows;
  }
}

function put<Name extends TableName>(draft: Draft, table: Name, row: Rows[TableName]): void {
  draft.put(table, row as Rows[Name]); // The cast is safe because a change's row always matches its table. TypeScript loses that relationship when the two are passed as separate arguments.
}
