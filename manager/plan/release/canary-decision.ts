import type { Instant } from "../../../base/clock.ts";
import { getMaximum } from "../../../base/collections.ts";
import { formatWaitTime } from "../../../base/duration.ts";
import type { Canary } from "../../../model/release/canary.ts";
import type { Task } from "../../../model/task/task.ts";

/**
 * The number of requests that the canary tasks received, and the number of error responses, as counted by the leader.
 */
interface ResponseCounts {
  readonly requests: number;
  readonly errors: number;
}

export interface CanaryObservation {
  /** The canary tasks. The list is empty unless all canary tasks are running. */
  readonly running: readonly Task[];
  /**
   * The response counts, or undefined if no HTTP route sends traffic to the canary tasks. `since` is the time at which
   * the leader started counting.
   */
  readonly responses: (ResponseCounts & { readonly since: Instant; readonly isCurrent: boolean }) | undefined;
}

export type CanaryDecision = { readonly kind: "wait" } | { readonly kind: "promote" | "fail"; readonly reason: string };

/**
 * The minimum number of errors needed to fail a canary before its observation period ends. A smaller number of errors
 * among the first requests could be a coincidence.
 */
const minErrorsForEarlyFailure = 10;

/** Decides whether a canary update is promoted or fails. Canary tasks that exit are handled by the planner instead. */
export function evaluateCanary(
  canary: Canary,
  { running, responses }: CanaryObservation,
  now: Instant,
): CanaryDecision {
  const { promoteAfterMs, maxErrorRate = 1 } = canary;
  const { requests = 0, errors = 0, since = 0, isCurrent = true } = responses ?? {};
  // The observation period restarts when a canary task is replaced, and after a leader change.
  const startedAt = getMaximum([since, ...running.map(({ status }) => status.runningAt ?? now)]);
  const isPromotionDue =
    promoteAfterMs !== undefined && running.length > 0 && isCurrent && now >= startedAt + promoteAfterMs;
  const summary = `${errors} of ${requests} responses had a 5xx status`;
  if (errors > requests * maxErrorRate && (isPromotionDue || errors >= minErrorsForEarlyFailure))
    return { kind: "fail", reason: `${summary} (limit: ${Number((maxErrorRate * 100).toFixed(3))}%)` };
  if (!isPromotionDue) return { kind: "wait" };
  const healthSummary = `healthy for ${formatWaitTime(promoteAfterMs)}`;
  return { kind: "promote", reason: responses === undefined ? healthSummary : `${healthSummary}; ${summary}` };
}
