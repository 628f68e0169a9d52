import type { Change, Rows, TableName } from "../../model/cluster/view.ts";
import { type IndexName, indexes } from "./index.ts";
import { BaseView, emptyTables, type HiddenRowPredicate, type IndexedView } from "./reads.ts";
import type { AppliedChange } from "./state.ts";
import { getGroup, type IndexKeyGetter, toKeyList } from "./table.ts";

type Row = Rows[TableName];

/**
 * The committed state as it was when this view was created. The view copies nothing up front: it reads the state, and
 * keeps the original of each row that changes. It also records its reads, to detect when a result is outdated.
 */
export class FrozenView extends BaseView {
  readonly #state: IndexedView;
  readonly #originals = emptyTables("lazy");
  /** The IDs of the rows that were created, updated or deleted. */
  readonly #changed = new Map<TableName, Set<string>>();
  readonly #reads = new Map<TableName, TableReads>();

  constructor(state: IndexedView) {
    super();
    this.#state = state;
  }

  /** Call after each entry that is applied to the state, before the next read. */
  keepOriginals(changes: readonly Pick<AppliedChange, "change" | "before">[]): void {
    for (const { change, before } of changes) {
      const ids = getOrAdd(this.#changed, change.table, () => new Set());
      // A newer leader may write to a table that this version does not support.
      if (ids.has(change.id) || !Object.hasOwn(indexes, change.table)) continue;
      ids.add(change.id);
      if (before !== undefined) this.#originals[change.table].put(before as never); // The row belongs to the table.
    }
  }

  /** Whether any read of this view could have another result in the current state, with `uncommitted` on top. */
  isOutdated(uncommitted: readonly Change[] = []): boolean {
    const wasRead = (table: TableName, id: string, row: Row | undefined): boolean =>
      this.#reads.get(table)?.isAffected(id, [this.#getOriginal(table, id), row]) === true;
    for (const [table, ids] of this.#changed)
      for (const id of ids) if (wasRead(table, id, this.#state.get(table, id))) return true;
    return uncommitted.some(({ table, id, row }) => wasRead(table, id, row));
  }

  override get<Name extends TableName>(table: Name, id: string): Rows[Name] | undefined {
    this.#getReads(table).ids.add(id);
    return this.#getOriginal(table, id);
  }

  /** Returns a copy, because the state may change while the caller iterates. */
  override all<Name extends TableName>(table: Name): Iterable<Rows[Name]> {
    this.#getReads(table).isScanned = true;
    return this.#restoreRows(table, [...this.#state.all(table)], () => this.#originals[table].all());
  }

  override find<Name extends TableName>(table: Name, index: IndexName<Name>, key: string): readonly Rows[Name][] {
    getOrAdd(this.#getReads(table).keys, index, () => new Set()).add(key);
    return this.#restoreRows(table, this.#state.find(table, index, key), () => this.#originals[table].find(index, key));
  }

  override has<Name extends TableName>(
    table: Name,
    index: IndexName<Name>,
    key: string,
    isHidden?: HiddenRowPredicate<Name>,
  ): boolean {
    getOrAdd(this.#getReads(table).keys, index, () => new Set()).add(key);
    const changed = this.#changed.get(table);
    if (changed === undefined) return this.#state.has(table, index, key, isHidden);
    return (
      this.#state.has(table, index, key, (row) => changed.has(row.id) || isHidden?.(row) === true) ||
      this.#originals[table].has(index, key, isHidden)
    );
  }

  override listKeys<Name extends TableName>(table: Name, index: IndexName<Name>, group: string): readonly string[] {
    getOrAdd(this.#getReads(table).groups, index, () => new Set()).add(group);
    const keys = this.#state.listKeys(table, index, group);
    return this.#changed.has(table) ? [...new Set([...keys, ...this.#originals[table].listKeys(index, group)])] : keys;
  }

  #getOriginal<Name extends TableName>(table: Name, id: string): Rows[Name] | undefined {
    return this.#changed.get(table)?.has(id) === true ? this.#originals[table].get(id) : this.#state.get(table, id);
  }

  /** An updated row keeps its position, so that an update does not reorder the results of a computation. */
  #restoreRows<Name extends TableName>(
    table: Name,
    current: readonly Rows[Name][],
    listOriginals: () => Iterable<Rows[Name]>,
  ): readonly Rows[Name][] {
    const changed = this.#changed.get(table);
    if (changed === undefined) return current;
    const originals = new Map<string, Rows[Name]>(Array.from(listOriginals(), (row) => [row.id, row]));
    const rows: Rows[Name][] = [];
    for (const row of current) {
      const original = changed.has(row.id) ? originals.get(row.id) : row;
      if (original !== undefined) rows.push(original);
      originals.delete(row.id);
    }
    return [...rows, ...originals.values()];
  }

  #getReads(table: TableName): TableReads {
    return getOrAdd(this.#reads, table, () => new TableReads(table));
  }
}

/** Includes the reads that found nothing, because a new row changes their result. */
class TableReads {
  isScanned = false;
  readonly ids = new Set<string>();
  /** By index. */
  readonly keys = new Map<string, Set<string>>();
  readonly groups = new Map<string, Set<string>>();
  readonly #indexes: Readonly<Record<string, IndexKeyGetter<never>>>;

  constructor(table: TableName) {
    this.#indexes = indexes[table];
  }

  /** `versions` has the row before and after its change. */
  isAffected(id: string, versions: readonly (Row | undefined)[]): boolean {
    const listKeys = (index: string): readonly string[] =>
      versions.flatMap((row) => toKeyList(row && this.#indexes[index]?.(row as never))); // The row belongs to the table.
    return (
      this.isScanned ||
      this.ids.has(id) ||
      [...this.keys].some(([index, keys]) => listKeys(index).some((key) => keys.has(key))) ||
      [...this.groups].some(([index, groups]) => listKeys(index).some((key) => groups.has(getGroup(key))))
    );
  }
}

function getOrAdd<Key, Value>(map: Map<Key, Value>, key: Key, create: () => NoInfer<Value>): Value {
  const existing = map.get(key);
  if (existing !== undefined) return existing;
  const value = create();
  map.set(key, value);
  return value;
}
