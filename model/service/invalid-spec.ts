/**
 * Returns the result of `read`, or `fallback` if `read` throws. The planner quarantines a service with a corrupt spec.
 * Such a spec must not prevent a Raft entry from being applied, or a user from replacing the spec.
 */
export function tolerateInvalidSpec<Result>(read: () => Result, fallback: Result): Result {
  try {
    return read();
  } catch {
    return fallback;
  }
}
