import { nextBackoffDelay } from "../../../base/backoff.ts";
import { getErrorMessage } from "../../../base/error.ts";

const backoffMs = { first: 10_000, max: 5 * 60_000 } as const;

export interface Backoff {
  /** A `performance.now()` timestamp. */
  readonly until: number;
  readonly delayMs: number;
  /** The registry's error. */
  readonly reason: string;
}

/**
 * Exponential backoff after HTTP 429. The backoff is tracked per registry and account, because a rate limit applies to
 * all images of the registry.
 */
export class RateLimits {
  readonly #backoffs = new Map<string, Backoff>();

  /** Returns the active backoff, if there is one. No pull may start while a backoff is active. */
  active(key: string): Backoff | undefined {
    const backoff = this.#backoffs.get(key);
    return backoff !== undefined && performance.now() < backoff.until ? backoff : undefined;
  }

  recordFailure(key: string, error: unknown): void {
    // Do not extend an active backoff, because concurrent pulls may all hit the same rate limit.
    if (!isRateLimitError(error) || this.active(key) !== undefined) return;
    const now = performance.now();
    for (const [other, { until }] of this.#backoffs) if (now > until + backoffMs.max) this.#backoffs.delete(other);
    const previousMs = this.#backoffs.get(key)?.delayMs;
    const delayMs = nextBackoffDelay(backoffMs, previousMs);
    this.#backoffs.set(key, { until: now + delayMs, delayMs, reason: getErrorMessage(error) });
  }

  recordSuccess(key: string): void {
    this.#backoffs.delete(key);
  }
}

/**
 * Detects a rate limit from the error message. The message is the only source, because the engine does not pass on the
 * registry's status code or Retry-After header.
 */
export function isRateLimitError(error: unknown): boolean {
  return /toomanyrequests|too many requests|(?:HTTP|status(?: code)?:?) 429\b/i.test(getErrorMessage(error));
}
