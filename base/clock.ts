/** A point in time: milliseconds since 1970-01-01T00:00:00Z. */
export type Instant = number;

/** Milliseconds on a clock that nobody can set, for waits and deadlines. Values mean nothing outside this process. */
export type MonotonicTime = number;

/** The source of time. Code takes it as an argument, so that tests can set it. */
export interface Clock {
  now(): Instant;
  monotonic(): MonotonicTime;
}

/** The source of random numbers. Code takes it as an argument, so that tests can seed it. */
export interface Random {
  bytes(count: number): Uint8Array;
  /** A number in [0, 1). */
  fraction(): number;
}

export const nanosPerMs = 1_000_000;
export const never: Instant = Number.POSITIVE_INFINITY;
