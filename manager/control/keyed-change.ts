import type { Instant } from "../../base/clock.ts";
import { limits, times } from "../../base/limit.ts";
import type { CommandResult } from "../../model/cluster/command.ts";
import { getStoredResult, type IdempotencyKey, type IdempotencyRecord } from "../../model/cluster/idempotency.ts";
import { newMeta } from "../../model/cluster/meta.ts";
import type { Draft } from "../store/draft.ts";

/**
 * Makes a change with an idempotency key only once, and returns the stored result to later requests with the same key. Change and result
 * are written to the same draft, so the entry contains both or neither. Errors are not stored, because nothing was changed; a repeated
 * request is decided again.
 */
export function changeOnce(
  draft: Draft,
  key: IdempotencyKey,
  now: Instant,
  change: () => CommandResult,
): CommandResult {
  const made = getStoredResult(key, draft.keyedChange(key.id));
  if (made !== undefined) return made;
  const result = change();
  draft.put("keyedChange", { id: key.id, meta: newMeta(now), digest: key.digest, result });
  return result;
}

/** Deletes results that are too old, and the oldest ones if there are too many. */
export function forgetKeyedChanges(draft: Draft, now: Instant): void {
  // The rows of a table are ordered by their creation.
  const made: readonly IdempotencyRecord[] = [...draft.all("keyedChange")];
  const surplus = made.length - limits.keyedChangesMax;
  for (const [at, { id, meta }] of made.entries()) {
    if (at >= surplus && meta.createdAt > now - times.keyedChangeMs) return;
    draft.drop("keyedChange", id);
  }
}
