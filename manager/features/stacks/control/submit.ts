import type { Instant } from "../../../../base/clock.ts";
import type { Pausable } from "../../../../base/pausable.ts";
import type { Command, CommandResult } from "../../../../model/cluster/command.ts";
import { isReservation } from "../../../../model/http/reservation.ts";
import { normalizeTag, resolveStoredTag } from "../../../../model/image/lookup.ts";
import { findUnfinishedRevision } from "../../../../model/stack/stack.ts";
import type { Context } from "../../../control/context.ts";
import { createDraft, type Draft, mergeDraft } from "../../../store/draft.ts";
import { cancelAction } from "../actions/run.ts";
import { listDeploys, listServices } from "../history.ts";
import { openTakeover, rejectDuringTakeover } from "../takeover/admit.ts";
import { changePhase, putTakeover } from "../takeover/store.ts";
import { checkAdmission } from "./admit.ts";
import { advance } from "./advance.ts";
import type { Proposal } from "./check.ts";
import { openPreview } from "./preview.ts";
import { type Actor, type DeployRequest, executeAs, toActor } from "./request.ts";
import { putRevision } from "./retention.ts";
import { checkRollback } from "./rollback.ts";

type RevisionCommand = Command & { kind: "deployStack" | "rollBackStack" };

/** Accepts a deploy or rollback, and takes its first steps in the same Raft entry. */
export function* submitRevision(draft: Draft, command: RevisionCommand, context: Context): Pausable<CommandResult> {
  const prepared = yield* prepareRevision(draft, command, context);
  return typeof prepared === "function" ? yield* prepared(draft, context) : prepared;
}

/** Checks a deploy or rollback. Returns the result if there is nothing to store. */
export function* prepareRevision(
  base: Draft,
  command: RevisionCommand,
  checkContext: Context,
): Pausable<CommandResult | ((draft: Draft, context: Context) => Pausable<CommandResult>)> {
  const { id, requestKey = "" } = command;
  const earlier = findEarlierResult(base, id, requestKey);
  if (earlier !== undefined) return earlier;
  rejectDuringTakeover(base, id);
  // Holds the preview or the takeover, which a dry run must not store.
  const opened = createDraft(base);
  const sender = toActor(command, checkContext);
  const deploy = command.kind === "deployStack" ? openPreview(opened, command, sender) : undefined;
  const checker = deploy?.actor ?? sender;
  const { proposal, store } = yield* deploy
    ? checkDeploy(opened, openTakeover(opened, deploy.request, checkContext.now), checker)
    : checkRollback(opened, command, checker);
  if (command.isDryRun === true) {
    const { response } = yield* store(opened, checker);
    return { warnings: response.Warnings, stack: response, hasMore: false };
  }
  return function* (draft, context) {
    const actor = { ...checker, context };
    const earlierTakeover = draft.stack(id)?.takeover;
    mergeDraft(draft, opened);
    const { response, isPartial, unstoredSpecs } = yield* store(draft, actor);
    if (isPartial !== true) tagImages(draft, proposal, actor);
    // A takeover without a revision would be undone at once.
    else if (proposal.takeover !== undefined) putTakeover(draft, id, earlierTakeover, context.now);
    const hasMore = response.Revision === undefined ? isPartial === true : yield* advance(draft, id, context);
    return { warnings: response.Warnings, stack: response, hasMore, ...(unstoredSpecs && { unstoredSpecs }) };
  };
}

/** Returns the result of the accepted request with this idempotency key. */
export function findEarlierResult(draft: Draft, stack: string, requestKey: string): CommandResult | undefined {
  const earlier = listDeploys(draft, stack).find(({ revision }) => revision.requestKeys?.includes(requestKey));
  return earlier && { warnings: earlier.plan.response.Warnings, stack: earlier.plan.response };
}

/**
 * The tags of built images move in the Raft entry that accepts the deploy. If they moved earlier, `skein.follow` would
 * roll out the image of a rejected deploy. If they moved later, it could undo an accepted deploy.
 */
function tagImages(draft: Draft, { id: stack, services }: Proposal, actor: Actor): void {
  for (const { spec, storedImage: digest } of services.filter(({ tagsImage }) => tagsImage)) {
    const name = normalizeTag(spec.TaskTemplate.ContainerSpec.Image);
    if (digest !== undefined && resolveStoredTag(draft, stack, name)?.id !== digest)
      executeAs(draft, { kind: "tagImage", stack, digest, name }, actor);
  }
}

function* checkDeploy(draft: Draft, request: DeployRequest, actor: Actor): ReturnType<typeof checkRollback> {
  const { id, services, pruneExcept } = request;
  const keptNames = new Set([...services.map(({ spec }) => spec.Name), ...(pruneExcept?.Services ?? [])]);
  const orphans = listServices(draft, id).filter(({ spec }) => !keptNames.has(spec.Name) && !isReservation(spec));
  const pruned = pruneExcept === undefined ? [] : orphans.map(({ spec }) => spec.Name);
  const proposal = { ...request, pruned };
  return { proposal, store: yield* checkAdmission(draft, proposal, actor) };
}

/** After a restore, the remaining steps may already have run, including their release commands. */
export function cancelUnfinishedRevisions(draft: Draft, now: Instant): void {
  const error = "the cluster was recovered from a state that may be outdated: deploy the stack again";
  for (const stack of [...draft.all("stack")]) {
    cancelAction(draft, stack.id, "the cluster was recovered from a state that may be outdated");
    // The takeover may have succeeded since, and its containers may be gone.
    changePhase(draft, stack.id, "starting", "done", now);
    const revision = findUnfinishedRevision(stack);
    if (revision !== undefined)
      putRevision(draft, stack.id, { ...revision, state: "cancelled", finishedAt: now, error });
  }
}
