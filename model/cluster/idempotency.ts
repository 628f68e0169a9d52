import { SkeinError } from "../shared/error.ts";
import type { CommandResult } from "./command.ts";
import type { Meta } from "./meta.ts";

/**
 * An idempotency key, which lets a client resend a request when the response was lost. The change is applied only once,
 * and every attempt returns the same result.
 */
export interface IdempotencyKey {
  readonly id: string;
  /** A digest of the request, used to detect a key that is reused for a different request. */
  readonly digest: string;
}

/** The stored result of a request that had an idempotency key. */
export interface IdempotencyRecord {
  readonly id: string;
  readonly meta: Meta;
  readonly digest: string;
  readonly result: CommandResult;
}

/**
 * Returns the stored result if the request was already applied. Throws CONFLICT if the key was used for a different
 * request.
 */
export function getStoredResult(key: IdempotencyKey, record: IdempotencyRecord | undefined): CommandResult | undefined {
  if (record === undefined || record.digest === key.digest) return record?.result;
  const reason = "this Idempotency-Key was already used for a different request; use a new key for each request";
  throw new SkeinError("CONFLICT", { reason });
}
