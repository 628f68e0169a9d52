/** An invariant violation. */
export class BrokenRule extends Error {}

export function holds(condition: boolean, rule: string): void {
  if (!condition) throw new BrokenRule(rule);
}

/** Throws if a value occurs twice. */
export function distinct(values: readonly string[], what: string): void {
  const seen = new Set<string>();
  for (const value of values) {
    if (seen.has(value)) throw new BrokenRule(`duplicate ${what} ${value}`);
    seen.add(value);
  }
}
