/**
 * Thrown when an invariant is violated. This is always a bug in Skein, not a caller error, so the process should exit.
 */
export class AssertionError extends Error {
  override readonly name = "AssertionError";
}

/** Throws AssertionError if `condition` is false. The `rule` parameter describes the invariant. */
export function assert(condition: boolean, rule: string): asserts condition {
  if (!condition) throw new AssertionError(`broken invariant: ${rule}`);
}

/** Returns the value, or throws an AssertionError that includes `description` if the value is null or undefined. */
export function assertPresent<Value>(value: Value | undefined | null, description: string): Value {
  assert(value !== undefined && value !== null, `${description} is present`);
  return value;
}

/** Exhaustiveness check for the default branch of a switch: fails to compile if a case is missing. */
export function unreachable(value: never): never {
  throw new AssertionError(`unreachable: ${JSON.stringify(value)}`);
}
