import { restoreState } from "../../manager/store/state.ts";
import type { Change } from "../../model/cluster/view.ts";
import type { Random } from "../../raft/test/random.ts";

/**
 * Corrupts random stored objects (rows) by removing fields or changing their values. Returns all rows and a description
 * of each change.
 */
export function corruptRows(
  rows: readonly Change[],
  random: Random,
  mayBeCorrupted: (change: Change) => boolean,
): { readonly rows: readonly Change[]; readonly corruptions: readonly string[] } {
  let result = rows;
  const corruptions: string[] = [];
  for (let left = 1 + random.below(4); left > 0; left -= 1) {
    // Pick a table first, and then a row in that table. Tasks far outnumber nodes, so picking among all rows would
    // almost always select a task.
    const table = random.pick(["node", "service", "task", "network"]);
    const victim = random.pick(result.filter((change) => change.table === table && mayBeCorrupted(change)));
    if (victim?.row === undefined) continue;
    const path: string[] = [];
    const row = corruptField(victim.row, random, path);
    // The cast is deliberately unsound, because the row is now corrupt.
    const next = result.map((change) => (change === victim ? ({ ...victim, row } as Change) : change));
    if (!canBeStored(next)) continue;
    result = next;
    corruptions.push(`${victim.table} ${victim.id} ${path.join(".")}: ${JSON.stringify(getValueAtPath(row, path))}`);
  }
  return { rows: result, corruptions };
}

/** Changes one field, at any depth. */
function corruptField(value: object, random: Random, path: string[]): unknown {
  const keys = Object.keys(value).filter((key) => path.length > 0 || !protectedFields.has(key));
  const key = random.pick(keys);
  if (key === undefined) return random.pick(values);
  path.push(key);
  const old: unknown = Reflect.get(value, key);
  const isDeeper = typeof old === "object" && old !== null && random.chance(0.7);
  const next = isDeeper ? corruptField(old, random, path) : random.chance(0.2) ? undefined : random.pick(values);
  if (Array.isArray(value)) return value.map((item: unknown, at) => (String(at) === key ? next : item));
  const { [key]: _, ...rest } = value as Record<string, unknown>; // The cast is safe because the value is an object with this key.
  return next === undefined ? rest : { ...rest, [key]: next };
}

/** Only the store sets these fields, so they are never corrupt. */
const protectedFields = new Set(["id", "meta"]);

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
 * Returns false if the store cannot index the rows. A real cluster could never contain such rows, because every manager
 * would have crashed while applying them.
 */
function canBeStored(rows: readonly Change[]): boolean {
  try {
    restoreState(rows, 1);
    return true;
  } catch {
    return false;
  }
}

function getValueAtPath(value: unknown, path: readonly string[]): unknown {
  return path.reduce(
    (at: unknown, key) => (typeof at === "object" && at !== null ? Reflect.get(at, key) : undefined),
    value,
  );
}
