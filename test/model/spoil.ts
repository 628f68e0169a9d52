import { stateOf } from "../../manager/store/state.ts";
import type { Change } from "../../model/cluster/view.ts";
import type { Random } from "../../raft/test/random.ts";

/** Removes some fields of some rows, or gives them other values. Returns all rows, and a description of each change. */
export function spoil(
  rows: readonly Change[],
  random: Random,
  mayBeSpoilt: (change: Change) => boolean,
): { readonly rows: readonly Change[]; readonly spoilt: readonly string[] } {
  let result = rows;
  const spoilt: string[] = [];
  for (let left = 1 + random.below(4); left > 0; left -= 1) {
    // The table is drawn first, because there are many more tasks than nodes.
    const table = random.pick(["node", "service", "task", "network"]);
    const victim = random.pick(result.filter((change) => change.table === table && mayBeSpoilt(change)));
    if (victim?.row === undefined) continue;
    const path: string[] = [];
    const row = changed(victim.row, random, path);
    // The cast is wrong on purpose: the row may have any shape now.
    const next = result.map((change) => (change === victim ? ({ ...victim, row } as Change) : change));
    if (!canBeStored(next)) continue;
    result = next;
    spoilt.push(`${victim.table} ${victim.id} ${path.join(".")}: ${JSON.stringify(valueAt(row, path))}`);
  }
  return { rows: result, spoilt };
}

/** Changes one field, at any depth. */
function changed(value: object, random: Random, path: string[]): unknown {
  const keys = Object.keys(value).filter((key) => path.length > 0 || !kept.has(key));
  const key = random.pick(keys);
  if (key === undefined) return random.pick(values);
  path.push(key);
  const old: unknown = Reflect.get(value, key);
  const isDeeper = typeof old === "object" && old !== null && random.chance(0.7);
  const next = isDeeper ? changed(old, random, path) : random.chance(0.2) ? undefined : random.pick(values);
  if (Array.isArray(value)) return value.map((one: unknown, at) => (String(at) === key ? next : one));
  const { [key]: _, ...rest } = value as Record<string, unknown>; // The cast: an object that has this key.
  return next === undefined ? rest : { ...rest, [key]: next };
}

/** Only the managers that store a row set these fields, so that they are never wrong. */
const kept = new Set(["id", "meta"]);

const values: readonly unknown[] = [
  5,
  -1,
  0.5,
  "",
  "x",
  "10.0.0.0/33",
  true,
  null,
  [],
  [null],
  ["x"],
  {},
  { x: null },
  [[5]],
];

/**
 * False if the indexes cannot read the rows: such rows were never committed, because every manager would have failed.
 */
function canBeStored(rows: readonly Change[]): boolean {
  try {
    stateOf(rows, 1);
    return true;
  } catch {
    return false;
  }
}

function valueAt(value: unknown, path: readonly string[]): unknown {
  return path.reduce(
    (at: unknown, key) => (typeof at === "object" && at !== null ? Reflect.get(at, key) : undefined),
    value,
  );
}
