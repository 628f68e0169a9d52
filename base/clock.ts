/** A point in time: milliseconds since 1970-01-01T00:00:00Z. */
export type Instant = number;

/** Milliseconds on a monotonic clock, for timeouts and deadlines. Values are only meaningful within this process. */
export type MonotonicTime = number;

/** The time source. It is injected so that tests can control time. */
export interface Clock {
  now(): Instant;
  monotonic(): MonotonicTime;
}

/** The random source. It is injected so that tests can seed it. */
export interface Random {
  bytes(count: number): Uint8Array;
  /** A number in [0, 1). */
  fraction(): number;
}

export const nanosPerMs = 1_000_000;
export const never: Instant = Number.POSITIVE_INFINITY;
