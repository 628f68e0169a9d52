/**
 * "away": the engine is unavailable, so retry later. "refused": the engine rejected the request, and a retry will not
 * help.
 */
export type EngineFailure = "away" | "absent" | "conflict" | "refused";

/** The only error type that engine clients throw. */
export class EngineError extends Error {
  override readonly name = "EngineError";
  readonly kind: EngineFailure;
  constructor(kind: EngineFailure, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.kind = kind;
  }
}

/** Returns true if the error is an EngineError of the given kind. */
export function isEngineError(error: unknown, kind: EngineFailure): boolean {
  return error instanceof EngineError && error.kind === kind;
}
