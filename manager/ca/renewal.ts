import { backoffDelay } from "../../base/backoff.ts";
import type { Instant } from "../../base/clock.ts";

export const dayMs = 24 * 3_600_000;
/** Certificates are backdated by an hour, so that nodes whose clock is behind accept them. */
const backdateMs = 3_600_000;
const rootValidityMs = 20 * 365 * dayMs;
const nodeValidityMs = 90 * dayMs;
const firstRetryDelayMs = 5_000;
const maxRetryDelayMs = 3_600_000;

export interface Validity {
  readonly notBefore: Instant;
  readonly notAfter: Instant;
}

/**
 * Returns the renewal time, at 50–80% of the validity period. Each node passes a random `fraction` in [0, 1), so that
 * nodes do not all renew at once.
 */
export function getRenewalTime({ notBefore, notAfter }: Validity, fraction: number): Instant {
  return notBefore + (notAfter - notBefore) * (0.5 + 0.3 * fraction);
}

/** Returns the backoff delay after a failed renewal. `failures` is 0 after the first failure. */
export function getRenewalRetryDelayMs(failures: number): number {
  return backoffDelay({ first: firstRetryDelayMs, max: maxRetryDelayMs }, failures);
}

/** The validity of a node's certificate that is signed now. `expiryNanos` is the cluster's setting; 0 means the default. */
export function getNodeValidity(now: Instant, expiryNanos: number): Validity {
  const lengthMs = expiryNanos > 0 ? expiryNanos / 1_000_000 : nodeValidityMs;
  return { notBefore: now - backdateMs, notAfter: now + lengthMs };
}

/** Formats a time to the minute, for messages that help to diagnose clock skew. */
export function formatClockTime(time: Instant): string {
  return new Date(time).toISOString().replace(/:\d\d\.\d+Z$/, "Z");
}

/** Returns the time at which a node's certificate was signed, computed from the start of its validity period. */
export function getSigningTime(notBefore: Instant): Instant {
  return notBefore + backdateMs;
}

/**
 * The validity of a root certificate that is created now. It starts in 1970, so that the root is also valid after a boot
 * without a clock battery, or if it was created while the clock was ahead.
 */
export function getRootValidity(now: Instant): Validity {
  return { notBefore: 0, notAfter: now + rootValidityMs };
}
