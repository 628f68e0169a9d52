export interface BackoffRange {
  readonly first: number;
  readonly max: number;
}

/** Returns an exponential backoff delay: `first` for attempt 0, doubled for each later attempt, and at most `max`. */
export function backoffDelay({ first, max }: BackoffRange, attempt: number): number {
  return Math.min(first * 2 ** attempt, max);
}

/** Like `backoffDelay`, for callers that store the previous delay instead of counting attempts. */
export function nextBackoffDelay({ first, max }: BackoffRange, previous: number | undefined): number {
  return previous === undefined ? first : backoffDelay({ first: previous, max }, 1);
}

/**
 * Scales a delay to between 50% and 150% of its value. This keeps clients that failed at the same time from retrying at
 * the same time. `fraction` is a random number from 0 to 1.
 */
export function withJitter(delay: number, fraction: number): number {
  return delay * (0.5 + fraction);
}
