import type { Instant } from "../../../base/clock.ts";
import { getMaximum } from "../../../base/collections.ts";
import { formatWaitTime } from "../../../base/duration.ts";
import type { Canary } from "../../../model/release/canary.ts";
import type { Task } from "../../../model/task/task.ts";

/** The responses of the canary tasks that the leader has counted. */
interface ResponseCounts {
  readonly requests: number;
  readonly errors: number;
}

export interface CanaryObservation {
  /** The canary tasks, if all of them are running. Otherwise empty. */
  readonly running: readonly Task[];
  /** Undefined if no route leads to the canary tasks. `since` is when the leader started to count. */
  readonly responses: (ResponseCounts & { readonly since: Instant; readonly isCurrent: boolean }) | undefined;
}

export type CanaryDecision = { readonly kind: "wait" } | { readonly kind: "promote" | "fail"; readonly reason: string };

/** Before the observation period ends, fewer errors than this may be bad luck among the first requests. */
const earlyFailureErrorsMin = 10;

/** Decides whether to promote a canary update or to fail it. The planner handles canary tasks that exit. */
export function evaluateCanary(
  canary: Canary,
  { running, responses }: CanaryObservation,
  now: Instant,
): CanaryDecision {
  const { promoteAfterMs, maxErrorRate = 1 } = canary;
  const { requests = 0, errors = 0, since = 0, isCurrent = true } = responses ?? {};
  // A replaced canary task and a new leader both restart the observation period.
  const startedAt = getMaximum([since, ...running.map(({ status }) => status.runningAt ?? now)]);
  const isDue = promoteAfterMs !== undefined && running.length > 0 && isCurrent && now >= startedAt + promoteAfterMs;
  const summary = `${errors} of ${requests} responses had a 5xx status`;
  if (errors > requests * maxErrorRate && (isDue || errors >= earlyFailureErrorsMin))
    return { kind: "fail", reason: `${summary} (limit: ${Number((maxErrorRate * 100).toFixed(3))}%)` };
  if (!isDue) return { kind: "wait" };
  const health = `healthy for ${formatWaitTime(promoteAfterMs)}`;
  return { kind: "promote", reason: responses === undefined ? health : `${health}; ${summary}` };
}
