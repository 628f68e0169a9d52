/** "away": the engine does not answer; try again later. "refused": it answered, and trying again will not help. */
export type EngineFailure = "away" | "absent" | "conflict" | "refused";

/** The only error that engines throw. */
export class EngineError extends Error {
  override readonly name = "EngineError";
  readonly kind: EngineFailure;
  constructor(kind: EngineFailure, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.kind = kind;
  }
}

/** Whether the error is an EngineError of that kind. */
export function isEngineError(error: unknown, kind: EngineFailure): boolean {
  return error instanceof EngineError && error.kind === kind;
}
