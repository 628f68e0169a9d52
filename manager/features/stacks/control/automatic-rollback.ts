import type { Pausable } from "../../../../base/pausable.ts";
import { getFailureAction } from "../../../../model/service/failure-action.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { rollsBackOnFailure } from "../../../../model/stack/stack.ts";
import { evaluateHealth } from "../../../plan/rollout/health.ts";
import { createDraft, type Draft, mergeDraft } from "../../../store/draft.ts";
import { type Deploy, findPrevious, findStackService, getSpec, listDeploys, listWrittenNames } from "../history.ts";
import { hasNewerVersion } from "../interference.ts";
import { type Actor, attempt } from "./request.ts";
import { putRevision } from "./retention.ts";
import { checkRollback } from "./rollback.ts";

/** Starts the rollback of a failed deploy if it needs one, with the permissions of its author. Returns warnings. */
export function* rollBackAutomatically(draft: Draft, failed: Deploy, actor: Actor): Pausable<readonly string[]> {
  const { stack, revision } = failed;
  if (revision.onFailure === "stay") return [];
  const to = findPrevious(failed, listDeploys(draft, stack))?.revision.number;
  // A first deploy has replaced nothing.
  if (to === undefined && revision.onFailure === "default") return [];
  const reason = to === undefined ? "it has no successful revision" : findReasonToStay(draft, failed);
  if (to === undefined || reason !== undefined) return [`stack ${stack} was not rolled back, because ${reason}`];
  const nested = createDraft(draft);
  const [{ grantId }, message] = [failed.plan, `revision ${revision.number} failed`];
  const request = { id: stack, to, isAutomatic: true, message, ...(grantId && { grantId }) };
  const checked = yield* attempt(checkRollback(nested, request, actor));
  const result = checked instanceof SkeinError ? checked : yield* attempt(checked.store(nested, actor));
  if (result instanceof SkeinError) return [`failed to roll back stack ${stack} to revision ${to}: ${result.message}`];
  if (result.isPartial === true) return [`stack ${stack} was not rolled back: run "skein stack rollback ${stack}"`];
  mergeDraft(draft, nested);
  const { Revision, Warnings } = result.response;
  if (Revision !== undefined) putRevision(draft, stack, { ...revision, rolledBackBy: Revision });
  return Warnings;
}

function findReasonToStay(draft: Draft, failed: Deploy): string | undefined {
  const { stack, plan, revision } = failed;
  const { failure } = revision;
  const entry = plan.services.find(({ name }) => name === failure?.Service);
  if (failure === undefined || entry === undefined) return undefined;
  // The other client's update is newer than this revision, and may be the fix for it.
  if (failure.Cause === "modified" && hasNewerVersion(draft, failed, entry.name))
    return `that would undo the newer update of ${entry.name}`;
  const spec = getSpec(draft, entry);
  if (!rollsBackOnFailure(revision, spec))
    return `service ${entry.name} has the failure action ${getFailureAction(spec)}`;
  // An outage elsewhere must not undo a fix.
  const isUnrelated = entry.effect === "keep" && (entry.before?.state === "broken" || failure.DownNodes !== undefined);
  const written = listWrittenNames(failed);
  const works = (name: string): boolean => {
    const service = findStackService(draft, stack, name);
    return written.has(name) && service !== undefined && evaluateHealth(draft, service).kind === "running";
  };
  return isUnrelated && plan.services.every(({ name, effect }) => effect === "keep" || works(name))
    ? `the deploy has not changed service ${entry.name}, and the changed services are running`
    : undefined;
}
