import type { Instant } from "../../../../base/clock.ts";
import { omit } from "../../../../base/collections.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { precondition } from "../../../../model/shared/error.ts";
import { formatRollbackCommand } from "../../../../model/shared/kept-services.ts";
import type { Draft } from "../../../store/draft.ts";
import type { Deploy } from "../history.ts";
import { putRevision } from "./retention.ts";

/*
 * Pipelines run `stack deploy || stack rollback`. If that deploy has failed without a revision, the rollback must not
 * undo the good deploy before it. The client reports the failure, because an invalid file never reaches the managers.
 */

/** Long enough for a pipeline's queued rollback job. A later rollback has another reason. */
const attemptMs = 3_600_000;

/** After an unsuccessful revision, a rollback is right in any case. That revision may also be the client's own. */
export function recordFailedAttempt(draft: Draft, stack: string, now: Instant): void {
  const last = draft.stack(stack)?.revisions.at(-1);
  if (last?.state === "succeeded") putRevision(draft, stack, { ...last, failedAttemptAt: now });
}

export function clearFailedAttempt(draft: Draft, stack: string): void {
  const last = draft.stack(stack)?.revisions.at(-1);
  if (last?.failedAttemptAt !== undefined) putRevision(draft, stack, omit(last, ["failedAttemptAt"]));
}

/** Throws if the latest deploy has left nothing to undo. `target` is the revision that the rollback would restore. */
export function requireUndoableDeploy(view: View, { stack, revision }: Deploy, now: Instant): void {
  const last = view.stack(stack)?.revisions.at(-1);
  if (last?.failedAttemptAt === undefined || now - last.failedAttemptAt >= attemptMs) return;
  throw precondition(
    `nothing to roll back: the latest deploy of stack ${stack} has failed without a change, so revision ${last.number} is still deployed. To restore revision ${revision.number}, run: ${formatRollbackCommand(stack, revision.number)}`,
  );
}
