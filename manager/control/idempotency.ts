import type { Instant } from "../../base/clock.ts";
import type { Pausable } from "../../base/pausable.ts";
import type { CommandResult } from "../../model/cluster/command.ts";
import { getStoredResult, type IdempotencyKey, type IdempotencyRecord } from "../../model/cluster/idempotency.ts";
import { newMeta } from "../../model/cluster/meta.ts";
import { limits, times } from "../../model/shared/limit.ts";
import type { Draft } from "../store/draft.ts";

/**
 * Applies a change that has an idempotency key. The change is applied only once, and retries get the stored result. The
 * change and its result are written in the same transaction, so the Raft entry contains both or neither. Errors are not
 * stored. A failed attempt changes nothing, so a retry is evaluated again.
 */
export function* applyOnce(
  draft: Draft,
  key: IdempotencyKey,
  now: Instant,
  change: Pausable<CommandResult>,
): Pausable<CommandResult> {
  const stored = getStoredResult(key, draft.keyedChange(key.id));
  if (stored !== undefined) return stored;
  const result = yield* change;
  draft.put("keyedChange", { id: key.id, meta: newMeta(now), digest: key.digest, result });
  return result;
}

/** Evicts stored results by age and by count. */
export function evictIdempotencyKeys(draft: Draft, now: Instant): void {
  // Rows are ordered by creation.
  const stored: readonly IdempotencyRecord[] = [...draft.all("keyedChange")];
  const surplus = stored.length - limits.idempotencyKeysMax;
  for (const [at, { id, meta }] of stored.entries()) {
    if (at >= surplus && meta.createdAt > now - times.idempotencyKeyTtlMs) return;
    draft.drop("keyedChange", id);
  }
}
