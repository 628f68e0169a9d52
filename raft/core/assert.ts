/** Throws if an invariant is violated. This always indicates a bug in raft-ts, not a caller error. */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(`raft invariant violated: ${message}`);
}

/** Exhaustiveness check for a switch over a union type: an unhandled case is a compile error. */
export function unreachable(value: never): never {
  throw new Error(`raft invariant violated: unexpected ${JSON.stringify(value)}`);
}
