/*
 * A task with data has a minute to stop. That time is only downtime if the task never receives its stop signal, so such
 * a task is killed after Docker's ten seconds.
 */

/** What the container shows once Docker's grace period has passed. */
export interface SignalEvidence {
  /** Whether the first process lacked a handler just before the signal was sent. */
  readonly lackedHandler: boolean;
  readonly lacksHandler: boolean;
  readonly isNodeJs: boolean;
  /** Whether the container listens on one of its ports. Undefined if it has no known ports. */
  readonly listens: boolean | undefined;
  readonly uptimeMs: number;
}

/** After this time, a container that listens on none of its ports is taken for a worker that shares a server's image. */
const maxInitializationMs = 10 * 60_000;

export function ignoresStopSignal({
  lackedHandler,
  lacksHandler,
  isNodeJs,
  listens,
  uptimeMs,
}: SignalEvidence): boolean {
  if (!lacksHandler) return false;
  // Many programs remove their handler when they begin to shut down. Node.js also has a default handler that only
  // removes itself, and the application then keeps serving.
  if (!lackedHandler) return isNodeJs && listens === true;
  // An entry point script has no handler, but a database that is killed during its initialization may never start again.
  return listens !== false || uptimeMs >= maxInitializationMs;
}
