/** Returns a row's index keys: none, one or several. */
export type Keys<Row> = (row: Row) => string | readonly string[] | undefined;

/**
 * Holds the latest version of a row. Indexes point to this cell, so an update that keeps the same keys does not touch
 * them.
 */
interface Place<Row> {
  row: Row;
}

/** Maps each key to its cells. Most keys have a single cell, which is stored without a Set at a tenth of the cost. */
type Found<Row> = Map<string, Place<Row> | Set<Place<Row>>>;

interface Index<Row> {
  readonly name: string;
  readonly keys: Keys<Row>;
  readonly found: Found<Row>;
}

/** Whether a table builds its indexes up front or on first use. A draft rarely needs most of its indexes. */
export type Indexed = "always" | "lazy";

/** Stores rows by ID, with secondary indexes. */
export class Table<Row extends { readonly id: string }> {
  readonly #places = new Map<string, Place<Row>>();
  readonly #definitions: Readonly<Record<string, Keys<Row>>>;
  /** The indexes built so far. There are few, and every write updates all of them. */
  readonly #indexes: Index<Row>[] = [];

  constructor(definitions: Readonly<Record<string, Keys<Row>>>, indexed: Indexed) {
    this.#definitions = definitions;
    if (indexed === "always") for (const name of Object.keys(definitions)) this.#index(name);
  }

  get size(): number {
    return this.#places.size;
  }

  get(id: string): Row | undefined {
    return this.#places.get(id)?.row;
  }

  *all(): Generator<Row> {
    for (const { row } of this.#places.values()) yield row;
  }

  /** Returns the replaced row. */
  put(row: Row): Row | undefined {
    const place = this.#places.get(row.id);
    if (place === undefined) {
      this.#add(row);
      return undefined;
    }
    const before = place.row;
    place.row = row;
    for (const { keys, found } of this.#indexes) {
      const then = keys(before);
      const now = keys(row);
      if (then !== now) relink(found, listed(then), listed(now), place);
    }
    return before;
  }

  /** Returns the deleted row. */
  drop(id: string): Row | undefined {
    const place = this.#places.get(id);
    if (place === undefined) return undefined;
    this.#places.delete(id);
    for (const { keys, found } of this.#indexes) {
      for (const key of listed(keys(place.row))) unlink(found, key, place);
    }
    return place.row;
  }

  /** Returns a copy of the rows under `key`, so the caller may write to the table while iterating. */
  find(name: string, key: string): Row[] {
    const found = this.#index(name)?.found.get(key);
    if (found === undefined) return [];
    return found instanceof Set ? rowsOf(found) : [found.row];
  }

  /** Whether any row under `key` is not hidden by `isHidden`. */
  has(name: string, key: string, isHidden?: (row: Row) => boolean): boolean {
    const found = this.#index(name)?.found.get(key);
    if (found === undefined || isHidden === undefined) return found !== undefined;
    for (const { row } of found instanceof Set ? found : [found]) if (!isHidden(row)) return true;
    return false;
  }

  #add(row: Row): void {
    const place = { row };
    this.#places.set(row.id, place);
    for (const { keys, found } of this.#indexes) {
      for (const key of listed(keys(row))) link(found, key, place);
    }
  }

  /** Returns the named index. It is built on first use and maintained from then on. */
  #index(name: string): Index<Row> | undefined {
    for (const index of this.#indexes) if (index.name === name) return index;
    const keys = this.#definitions[name];
    if (keys === undefined) return undefined;
    const index: Index<Row> = { name, keys, found: new Map() };
    for (const place of this.#places.values()) {
      for (const key of listed(keys(place.row))) link(index.found, key, place);
    }
    this.#indexes.push(index);
    return index;
  }
}

function listed(keys: ReturnType<Keys<never>>): readonly string[] {
  if (keys === undefined) return none;
  return typeof keys === "string" ? [keys] : keys;
}

const none: readonly string[] = [];

function rowsOf<Row>(places: ReadonlySet<Place<Row>>): Row[] {
  const rows: Row[] = [];
  for (const { row } of places) rows.push(row);
  return rows;
}

function relink<Row>(found: Found<Row>, then: readonly string[], now: readonly string[], place: Place<Row>): void {
  const [wasKey, isKey] = [lookupIn(then), lookupIn(now)];
  for (const key of then) if (!isKey(key)) unlink(found, key, place);
  for (const key of now) if (!wasKey(key)) link(found, key, place);
}

/**
 * Most rows have one or two keys. A service with a port range has thousands, which is too many for a quadratic
 * comparison.
 */
function lookupIn(keys: readonly string[]): (key: string) => boolean {
  if (keys.length <= 8) return (key) => keys.includes(key);
  const set = new Set(keys);
  return (key) => set.has(key);
}

/** Idempotent, because a row may have the same key twice. */
function link<Row>(found: Found<Row>, key: string, place: Place<Row>): void {
  const there = found.get(key);
  if (there instanceof Set) there.add(place);
  else if (there === undefined || there === place) found.set(key, place);
  else found.set(key, new Set([there, place]));
}

function unlink<Row>(found: Found<Row>, key: string, place: Place<Row>): void {
  const there = found.get(key);
  if (!(there instanceof Set)) {
    if (there === place) found.delete(key);
    return;
  }
  there.delete(place);
  if (there.size === 0) found.delete(key);
}
