import { AssertionError } from "../../../base/assert.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { LossError } from "../../../model/cluster/loss.ts";
import { type ErrorCode, SkeinError } from "../../../model/shared/error.ts";
import { times } from "../../../model/shared/limit.ts";
import type { ApiLog } from "../call.ts";
import { type ApiResponse, json } from "../call.ts";

interface ErrorOptions {
  /** Whether the client can safely retry the call. */
  readonly isRepeatable?: boolean;
}

/** Codes of transient errors. A request that fails with one of these codes is guaranteed to have had no effect. */
const transientCodes: readonly ErrorCode[] = ["NO_LEADER", "MANAGER_STARTING", "BUSY"];

/** Converts any thrown value to a Docker API error response. An unexpected error is a bug in Skein and is logged. */
export function toErrorResponse(error: unknown, log: ApiLog, { isRepeatable = false }: ErrorOptions = {}): ApiResponse {
  if (error instanceof LossError) return json(error.http, { message: error.clientText, Losses: error.losses });
  if (error instanceof SkeinError) {
    const response = json(error.http, { message: error.clientText });
    const isRetryable = transientCodes.includes(error.code) || (isRepeatable && error.code === "OUTCOME_UNKNOWN");
    return isRetryable ? markRetryable(response) : response;
  }
  if (error instanceof Error && error.name === "TimeoutError") {
    const message = `the cluster did not respond within ${times.requestMs / 1_000} seconds; check whether the request took effect before retrying`;
    const response = json(503, { message });
    return isRepeatable ? markRetryable(response) : response;
  }
  if (error instanceof Error && error.name === "AbortError") return json(503, { message: "the request was cancelled" });
  const status = getStatus(error);
  if (status >= 500) log.error("API request failed", { error: describeError(error) });
  return json(status, { message: getErrorMessage(error) });
}

/** Adds a Retry-After header. */
function markRetryable(response: ApiResponse): ApiResponse {
  return { ...response, headers: { ...response.headers, "retry-after": "1" } };
}

export const pageNotFound: ApiResponse = json(404, { message: "page not found" });

/** Returns the status of a Fastify error, such as 413 for an oversized body, and 500 for any other error. */
function getStatus(error: unknown): number {
  if (error instanceof AssertionError) return 500;
  if (typeof error !== "object" || error === null || !("statusCode" in error)) return 500;
  return typeof error.statusCode === "number" ? error.statusCode : 500;
}

function describeError(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
