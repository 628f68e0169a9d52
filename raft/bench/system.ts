/** A replicated three-server system under test. */
export interface System {
  readonly name: string;
  readonly pids: readonly number[];
  /** The path of the gRPC method that accepts writes. */
  readonly path: string;
  /** Waits until the members agree on a leader, and returns the leader's client address. */
  leader(): Promise<string>;
  /** Suspends all processes with SIGSTOP, so that they do not affect the measurements of another system. */
  sleep(): void;
  resume(): void;
  close(): Promise<void>;
}

/** Polls `check` until it returns a value. */
export async function poll<Value>(
  description: string,
  check: () => Promise<Value | undefined>,
  deadlineMs = 30_000,
): Promise<Value> {
  for (const end = performance.now() + deadlineMs; performance.now() < end; ) {
    const found = await check();
    if (found !== undefined) return found;
    await sleep(20);
  }
  throw new Error(`timed out after ${deadlineMs} ms waiting for ${description}`);
}

export function sleep(durationMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, durationMs));
}
