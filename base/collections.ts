/** Adds `by` to the count of `key`. A count that reaches zero is deleted. */
export function addToCount<Key>(counts: Map<Key, number>, key: Key, by: number): void {
  const count = (counts.get(key) ?? 0) + by;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}

/*
 * Replacements for Math.min and Math.max, because a large service can have more tasks than a call can have arguments.
 */

export function minOf(numbers: readonly number[]): number {
  return numbers.reduce((result, value) => Math.min(result, value), Number.POSITIVE_INFINITY);
}

export function maxOf(numbers: readonly number[]): number {
  return numbers.reduce((result, value) => Math.max(result, value), Number.NEGATIVE_INFINITY);
}

export function omit<Value extends object, Key extends keyof Value>(
  value: Value,
  keys: readonly Key[],
): Omit<Value, Key> {
  const kept = Object.entries(value).filter(([key]) => !keys.some((dropped) => dropped === key));
  return Object.fromEntries(kept) as Omit<Value, Key>; // The filtered entries are exactly the fields of Value without those keys.
}
