import type { ServiceSpec } from "./spec.ts";

/**
 * Returns the result of `read`, or `fallback` if `read` throws. Validation gets stricter over time, so a stored spec may
 * be invalid. Such a spec must not prevent a Raft entry from being applied, or a user from replacing the spec.
 */
export function tolerateInvalidSpec<Result>(read: () => Result, fallback: Result): Result {
  try {
    return read();
  } catch {
    return fallback;
  }
}

/** Compares two specs, and treats an invalid stored spec as different. */
export function compareSpecsSafely(
  isAlike: (before: ServiceSpec, after: ServiceSpec) => boolean,
  before: ServiceSpec,
  after: ServiceSpec,
): boolean {
  return tolerateInvalidSpec(() => isAlike(before, after), false);
}
