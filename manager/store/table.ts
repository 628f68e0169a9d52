/** Returns a row's index keys: none, one or several. */
export type IndexKeyGetter<Row> = (row: Row) => string | readonly string[] | undefined;

/**
 * Holds the latest version of a row. Indexes point to this cell rather than to the row, so the indexes need no change
 * if an update keeps the same keys.
 */
interface Cell<Row> {
  row: Row;
}

/**
 * Maps each index key to its cells. If a key has only one cell, as most keys do, the cell is stored directly. Wrapping
 * it in a Set would cost ten times as much.
 */
type IndexEntries<Row> = Map<string, Cell<Row> | Set<Cell<Row>>>;

interface Index<Row> {
  readonly name: string;
  readonly keys: IndexKeyGetter<Row>;
  readonly found: IndexEntries<Row>;
  /** The keys of each group. Built on first use, because few indexes have groups. */
  groups?: Map<string, Set<string>>;
}

/** Returns a key that `listKeys` finds under its group. The group's name must not contain a space. */
export function groupKey(group: string, value: string): string {
  return `${group} ${value}`;
}

/** Whether a table builds its indexes up front or on first use. A draft rarely needs most of its indexes. */
export type IndexingMode = "always" | "lazy";

/** Stores rows by ID, with secondary indexes. */
export class Table<Row extends { readonly id: string }> {
  readonly #cells = new Map<string, Cell<Row>>();
  readonly #definitions: Readonly<Record<string, IndexKeyGetter<Row>>>;
  /** The indexes that have been built so far. A table has only a few indexes, and every write updates all of them. */
  readonly #indexes: Index<Row>[] = [];

  constructor(definitions: Readonly<Record<string, IndexKeyGetter<Row>>>, indexed: IndexingMode) {
    this.#definitions = definitions;
    if (indexed === "always") for (const name of Object.keys(definitions)) this.#getIndex(name);
  }

  get size(): number {
    return this.#cells.size;
  }

  get(id: string): Row | undefined {
    return this.#cells.get(id)?.row;
  }

  *all(): Generator<Row> {
    for (const { row } of this.#cells.values()) yield row;
  }

  /** Returns the replaced row. */
  put(row: Row): Row | undefined {
    const cell = this.#cells.get(row.id);
    if (cell === undefined) {
      this.#add(row);
      return undefined;
    }
    const before = cell.row;
    cell.row = row;
    for (const index of this.#indexes) {
      const oldKeys = index.keys(before);
      const newKeys = index.keys(row);
      if (oldKeys !== newKeys) relink(index, toKeyList(oldKeys), toKeyList(newKeys), cell);
    }
    return before;
  }

  /** Returns the deleted row. */
  drop(id: string): Row | undefined {
    const cell = this.#cells.get(id);
    if (cell === undefined) return undefined;
    this.#cells.delete(id);
    for (const index of this.#indexes) {
      for (const key of toKeyList(index.keys(cell.row))) unlink(index, key, cell);
    }
    return cell.row;
  }

  /** Returns a copy of the rows under `key`, so the caller may write to the table while iterating. */
  find(name: string, key: string): Row[] {
    const found = this.#getIndex(name)?.found.get(key);
    if (found === undefined) return [];
    return found instanceof Set ? getRows(found) : [found.row];
  }

  /** Whether the index has a row under `key`, ignoring rows for which `isHidden` returns true. */
  has(name: string, key: string, isHidden?: (row: Row) => boolean): boolean {
    const found = this.#getIndex(name)?.found.get(key);
    if (found === undefined || isHidden === undefined) return found !== undefined;
    for (const { row } of found instanceof Set ? found : [found]) if (!isHidden(row)) return true;
    return false;
  }

  /** Returns the keys of a group that have rows. See `groupKey`. */
  listKeys(name: string, group: string): readonly string[] {
    const index = this.#getIndex(name);
    if (index === undefined) return noKeys;
    if (index.groups === undefined) {
      index.groups = new Map();
      for (const key of index.found.keys()) addToGroup(index.groups, key);
    }
    return [...(index.groups.get(group) ?? noKeys)];
  }

  #add(row: Row): void {
    const cell = { row };
    this.#cells.set(row.id, cell);
    for (const index of this.#indexes) {
      for (const key of toKeyList(index.keys(row))) link(index, key, cell);
    }
  }

  /** Returns the named index. It is built on first use and maintained from then on. */
  #getIndex(name: string): Index<Row> | undefined {
    for (const index of this.#indexes) if (index.name === name) return index;
    const keys = this.#definitions[name];
    if (keys === undefined) return undefined;
    const index: Index<Row> = { name, keys, found: new Map() };
    for (const cell of this.#cells.values()) {
      for (const key of toKeyList(keys(cell.row))) link(index, key, cell);
    }
    this.#indexes.push(index);
    return index;
  }
}

export function toKeyList(keys: ReturnType<IndexKeyGetter<never>>): readonly string[] {
  if (keys === undefined) return noKeys;
  return typeof keys === "string" ? [keys] : keys;
}

const noKeys: readonly string[] = [];

function getRows<Row>(cells: ReadonlySet<Cell<Row>>): Row[] {
  const rows: Row[] = [];
  for (const { row } of cells) rows.push(row);
  return rows;
}

function relink<Row>(index: Index<Row>, oldKeys: readonly string[], newKeys: readonly string[], cell: Cell<Row>): void {
  const [wasKey, isKey] = [createLookup(oldKeys), createLookup(newKeys)];
  for (const key of oldKeys) if (!isKey(key)) unlink(index, key, cell);
  for (const key of newKeys) if (!wasKey(key)) link(index, key, cell);
}

/**
 * Returns a function that checks whether a key is in `keys`. Most rows have one or two keys. A service with a port
 * range can have thousands of keys, and then needs a Set to avoid quadratic time.
 */
function createLookup(keys: readonly string[]): (key: string) => boolean {
  if (keys.length <= 8) return (key) => keys.includes(key);
  const set = new Set(keys);
  return (key) => set.has(key);
}

/** Adds a cell to the index under a key. This is idempotent, because a row may have the same key twice. */
function link<Row>({ found, groups }: Index<Row>, key: string, cell: Cell<Row>): void {
  const existing = found.get(key);
  if (groups !== undefined && existing === undefined) addToGroup(groups, key);
  if (existing instanceof Set) existing.add(cell);
  else if (existing === undefined || existing === cell) found.set(key, cell);
  else found.set(key, new Set([existing, cell]));
}

function unlink<Row>({ found, groups }: Index<Row>, key: string, cell: Cell<Row>): void {
  const existing = found.get(key);
  if (existing instanceof Set) existing.delete(cell);
  if (existing instanceof Set ? existing.size > 0 : existing !== cell) return;
  found.delete(key);
  if (groups !== undefined) removeFromGroup(groups, key);
}

function addToGroup(groups: Map<string, Set<string>>, key: string): void {
  const group = getGroup(key);
  groups.set(group, (groups.get(group) ?? new Set<string>()).add(key));
}

function removeFromGroup(groups: Map<string, Set<string>>, key: string): void {
  const group = getGroup(key);
  groups.get(group)?.delete(key);
  if (groups.get(group)?.size === 0) groups.delete(group);
}

export function getGroup(key: string): string {
  return key.slice(0, key.indexOf(" "));
}
