export function omit<Value extends object, Key extends keyof Value>(
  value: Value,
  keys: readonly Key[],
): Omit<Value, Key> {
  const kept = Object.entries(value).filter(([key]) => !keys.some((dropped) => dropped === key));
  return Object.fromEntries(kept) as Omit<Value, Key>; // The filtered entries are exactly the fields of Value without those keys.
}
