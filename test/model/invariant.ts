/** An invariant violation. */
export class InvariantViolation extends Error {}

export function assertInvariant(condition: boolean, rule: string): void {
  if (!condition) throw new InvariantViolation(rule);
}

/** Throws if a value occurs twice. */
export function assertDistinct(values: readonly string[], what: string): void {
  const seen = new Set<string>();
  for (const value of values) {
    if (seen.has(value)) throw new InvariantViolation(`duplicate ${what} ${value}`);
    seen.add(value);
  }
}
