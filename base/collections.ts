/** Increases the count of `key` by the given amount. If the count reaches zero, the key is deleted. */
export function addToCount<Key>(counts: Map<Key, number>, key: Key, by: number): void {
  const count = (counts.get(key) ?? 0) + by;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}

/*
 * Use `getMinimum` and `getMaximum` instead of `Math.min(...numbers)` and `Math.max(...numbers)`. The spread calls
 * throw on very long arrays, such as an array with one number per task of a large service.
 */

export function getMinimum(numbers: readonly number[]): number {
  return numbers.reduce((result, value) => Math.min(result, value), Number.POSITIVE_INFINITY);
}

export function getMaximum(numbers: readonly number[]): number {
  return numbers.reduce((result, value) => Math.max(result, value), Number.NEGATIVE_INFINITY);
}

export function omit<Value extends object, Key extends keyof Value>(
  value: Value,
  keys: readonly Key[],
): Omit<Value, Key> {
  const keptEntries = Object.entries(value).filter(([key]) => !keys.some((dropped) => dropped === key));
  // The cast is safe because `keptEntries` holds every field of Value except the omitted keys.
  return Object.fromEntries(keptEntries) as Omit<Value, Key>;
}

/** Returns the first item of each owner, then the second item of each owner, and so on. */
export function takeTurns<Item>(items: readonly Item[], getOwner: (item: Item) => string): Item[] {
  const counts = new Map<string, number>();
  const turns: Item[][] = [];
  for (const item of items) {
    const owner = getOwner(item);
    const turn = counts.get(owner) ?? 0;
    counts.set(owner, turn + 1);
    turns[turn] ??= [];
    turns[turn].push(item);
  }
  return turns.flat();
}

export function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

/** Keeps the first item of each key. */
export function uniqueBy<Item>(items: readonly Item[], getKey: (item: Item) => string): Item[] {
  const firsts = new Map<string, Item>();
  for (const item of items) if (!firsts.has(getKey(item))) firsts.set(getKey(item), item);
  return [...firsts.values()];
}
