import { AssertionError } from "../../../base/assert.ts";
import { type ErrorCode, getErrorMessage, SkeinError } from "../../../base/error.ts";
import { times } from "../../../base/limit.ts";
import type { ApiLog } from "../api-log.ts";
import { type Answer, json } from "../call.ts";

interface Failed {
  /** Whether the client can safely retry the call. */
  readonly isRepeatable?: boolean;
}

/** Transient errors that guarantee that the request had no effect. */
const passing: readonly ErrorCode[] = ["NO_LEADER", "MANAGER_STARTING", "BUSY"];

/** Converts any thrown value to a Docker API error response. An unexpected error is a bug in Skein and is logged. */
export function failureAnswer(error: unknown, log: ApiLog, { isRepeatable = false }: Failed = {}): Answer {
  if (error instanceof SkeinError) {
    const answer = json(error.http, { message: error.clientText });
    const passes = passing.includes(error.code) || (isRepeatable && error.code === "OUTCOME_UNKNOWN");
    return passes ? withRetry(answer) : answer;
  }
  if (error instanceof Error && error.name === "TimeoutError") {
    const message = `the cluster did not respond within ${times.requestMs / 1_000} seconds; check whether the request took effect before retrying`;
    const answer = json(503, { message });
    return isRepeatable ? withRetry(answer) : answer;
  }
  if (error instanceof Error && error.name === "AbortError") return json(503, { message: "the request was cancelled" });
  const status = statusOf(error);
  if (status >= 500) log.error("API request failed", { error: describe(error) });
  return json(status, { message: getErrorMessage(error) });
}

/** Adds a Retry-After header. */
function withRetry(answer: Answer): Answer {
  return { ...answer, headers: { ...answer.headers, "retry-after": "1" } };
}

export const pageNotFound: Answer = json(404, { message: "page not found" });

/** Returns the status of a Fastify error, such as 413 for an oversized body, and 500 for any other error. */
function statusOf(error: unknown): number {
  if (error instanceof AssertionError) return 500;
  if (typeof error !== "object" || error === null || !("statusCode" in error)) return 500;
  return typeof error.statusCode === "number" ? error.statusCode : 500;
}

function describe(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
