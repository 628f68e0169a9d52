/**
 * The number of clients and the duration of a run. Each client waits for one write to finish before it sends the next.
 */
export interface Load {
  readonly clients: number;
  readonly seconds: number;
  /** Writes that begin during this time are not counted. */
  readonly warmUpSeconds: number;
}

export interface Outcome {
  readonly writesPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
  readonly failures: number;
}

/**
 * Runs the clients for the given time or until `ended` returns true. A failed write is counted and does not stop the
 * client.
 */
export async function runLoad(
  load: Load,
  write: (client: number) => Promise<unknown>,
  ended: () => boolean = () => false,
): Promise<Outcome> {
  const latenciesMs: number[] = [];
  let failures = 0;
  const from = performance.now() + load.warmUpSeconds * 1_000;
  const end = from + load.seconds * 1_000;
  const client = async (number: number): Promise<void> => {
    for (let start = performance.now(); start < end && !ended(); start = performance.now()) {
      try {
        await write(number);
        const now = performance.now();
        if (start >= from && now <= end) latenciesMs.push(now - start);
      } catch {
        failures += 1;
      }
    }
  };
  await Promise.all(Array.from({ length: load.clients }, (_, number) => client(number)));
  const seconds = (Math.min(performance.now(), end) - from) / 1_000;
  return { ...summarize(latenciesMs), writesPerSecond: latenciesMs.length / seconds, failures };
}

export interface Summary {
  readonly p50Ms: number;
  readonly p95Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

export function summarize(timesMs: readonly number[]): Summary {
  const sorted = [...timesMs].sort((left, right) => left - right);
  const at = (share: number): number => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0;
  return { p50Ms: at(0.5), p95Ms: at(0.95), p99Ms: at(0.99), maxMs: sorted.at(-1) ?? 0 };
}
