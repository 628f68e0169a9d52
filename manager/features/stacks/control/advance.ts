import { mapPausably, type Pausable } from "../../../../base/pausable.ts";
import { describeIsolatedService } from "../../../../model/node/isolation.ts";
import { withoutRetryHint, withUpdateStatus } from "../../../../model/release/transitions.ts";
import { type ConfiguredService, isJob } from "../../../../model/service/service.ts";
import { describeDownNodes } from "../../../../model/shared/down-nodes.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { limits } from "../../../../model/shared/limit.ts";
import type { Context } from "../../../control/context.ts";
import { evaluateHealth, type Health } from "../../../plan/rollout/health.ts";
import { createDraft, type Draft, mergeDraft } from "../../../store/draft.ts";
import { decide, type Ending, hasJobFailed, listSuccessesWithFailedSpec } from "../decide.ts";
import { listDownNodes } from "../down-nodes.ts";
import { type Deploy, findStackService, getDeploy } from "../history.ts";
import { changePhase } from "../takeover/store.ts";
import { listOverwrittenCount } from "../warnings/manual-changes.ts";
import { countBytes } from "./admit.ts";
import { rollBackAutomatically } from "./automatic-rollback.ts";
import { hasFreedPorts } from "./freed-ports.ts";
import { type Actor, asAutomatic, attempt, toActor } from "./request.ts";
import { forgetStack, listUnusedObjects, putRevision, removeObjects } from "./retention.ts";
import { toRequestedService } from "./rollback.ts";
import { applyStep } from "./steps.ts";

/** Leaves room in the Raft entry for the tasks that the planner adds. */
const stepBytesMax = limits.entryBytesMax / 3;
const errorLengthMax = 2_000;

/**
 * Takes the stack's steps up to the next wait. A step and the new position are written together, so no step runs twice.
 * Returns true if further steps are due, but need another Raft entry.
 */
export function* advance(draft: Draft, name: string, context: Context): Pausable<boolean> {
  const { now } = context;
  const healths = new Map<ConfiguredService, Health>();
  const getHealth = (service: ConfiguredService): Health => {
    // The planner has not seen this write yet, so the tasks say nothing about it.
    if (draft.touched("service", service.id)) return { kind: "starting", message: "its tasks are being planned" };
    const health = healths.get(service) ?? evaluateHealth(draft, service);
    healths.set(service, health);
    return health;
  };
  for (let stack = draft.stack(name); stack !== undefined; stack = draft.stack(name)) {
    const [decision, revision] = [decide(stack, { view: draft, now, getHealth }), stack.revisions.at(-1)];
    if (decision.kind === "forget") forgetStack(draft, name);
    if (decision.kind === "forget" || decision.kind === "wait" || revision === undefined) break;
    const deploy = getDeploy(draft, name, revision);
    if (decision.kind === "requirePromotion") {
      for (const service of decision.services) {
        const hold = { ...service.updateStatus.hold, needsPromotion: true } as const;
        draft.put("service", withUpdateStatus(service, { ...service.updateStatus, hold }));
      }
      break;
    }
    if (decision.kind === "mark") putRevision(draft, name, { ...revision, state: decision.state, stepAt: now });
    else if (decision.kind === "end") {
      // A network can be pruned only after the planner has stopped the tasks of the removed services.
      if (draft.changes().some(({ table }) => table === "service")) return true;
      yield* endRevision(draft, deploy, decision, context);
      break;
    } else if (countBytes(draft.changes()) >= stepBytesMax || hasFreedPorts(draft)) return true;
    else if (!(yield* takeSteps(draft, deploy, context))) break;
  }
  return false;
}

/** Passes one wait, or applies the steps before the next wait. Returns false if a step was rejected. */
function* takeSteps(draft: Draft, deploy: Deploy, context: Context): Pausable<boolean> {
  const { stack, plan, revision } = deploy;
  const remaining = plan.steps.slice(revision.step);
  const end = remaining.findIndex(({ kind }) => kind === "wait" || kind === "verify");
  const moveBy = (count: number): Deploy => {
    const next = { ...revision, state: "deploying", step: revision.step + count, stepAt: context.now } as const;
    putRevision(draft, stack, next);
    return { ...deploy, revision: next };
  };
  const { dnsNames, registryAuths } = plan;
  if (end !== 0 && !hasAccess(draft, deploy)) {
    const error = `the access of ${revision.by} was revoked or reduced: deploy again`;
    yield* endRevision(draft, deploy, { kind: "end", state: "cancelled", error }, context);
    return false;
  }
  const entries = end === 0 ? [] : [...plan.services, ...plan.reservations];
  const services = new Map(
    yield* mapPausably(entries, (entry) => [entry.name, toRequestedService(draft, entry, registryAuths)] as const),
  );
  const input = { ...getActor(draft, deploy, context), stack, services, dnsNames, rollbackTo: revision.rollbackTo };
  let [count, bytes] = [0, 0];
  for (const step of end < 0 ? remaining : remaining.slice(0, end)) {
    const nested = createDraft(draft);
    const result = yield* attempt(applyStep(nested, step, input));
    if (result instanceof SkeinError) {
      const failure = "name" in step && { failure: { Service: step.name, Cause: "rejected" } as const };
      yield* endRevision(
        draft,
        moveBy(count),
        { kind: "end", state: "failed", error: result.message, ...failure },
        context,
      );
      return false;
    }
    if (step.kind === "write") recordOverwrittenCount(draft, nested, deploy, step.name);
    mergeDraft(draft, nested);
    count += 1;
    bytes += countBytes(nested.changes());
    if (bytes >= stepBytesMax || hasFreedPorts(nested)) break;
  }
  moveBy(Math.max(1, count));
  return true;
}

/** Adds a warning to `nested`, which holds the step. The check of the request has covered earlier changes. */
function recordOverwrittenCount(draft: Draft, nested: Draft, { stack, revision }: Deploy, name: string): void {
  const { plan } = getDeploy(draft, stack, revision);
  const updatedAt = findStackService(draft, stack, name)?.meta.updatedAt ?? 0;
  const warnings = updatedAt > revision.createdAt ? listOverwrittenCount(draft, nested, stack, name) : [];
  if (warnings.length > 0)
    nested.put("stackPlan", { ...plan, laterWarnings: [...(plan.laterWarnings ?? []), ...warnings] });
}

/** Names are not compared, because a new grant under the name of a revoked grant must not continue its deploy. */
function hasAccess(draft: Draft, { plan: { grantId } }: Deploy): boolean {
  return (
    grantId === undefined ||
    [...draft.grants()].some(({ id, renewedIds = [] }) => [id, ...renewedIds].includes(grantId))
  );
}

function getActor(draft: Draft, { stack, plan, revision }: Deploy, context: Context): Actor {
  const actor = toActor({ ...plan, ...revision }, context);
  const isAutomatic = draft.stack(stack)?.revisions.some(({ rolledBackBy }) => rolledBackBy === revision.number);
  return isAutomatic === true ? asAutomatic(actor) : actor;
}

export function* endRevision(
  draft: Draft,
  deploy: Deploy,
  { state, error, failure }: Ending,
  context: Context,
): Pausable<void> {
  const { stack } = deploy;
  // A step may have added warnings since the caller has read the plan.
  const { plan } = getDeploy(draft, stack, deploy.revision);
  const actor = getActor(draft, deploy, context);
  const revision = {
    ...deploy.revision,
    state,
    finishedAt: context.now,
    ...(error !== undefined && {
      error: (deploy.revision.onFailure === "stay" ? error : withoutRetryHint(error)).slice(0, errorLengthMax),
    }),
    ...(failure && { failure }),
  };
  putRevision(draft, stack, revision);
  if (state === "succeeded") changePhase(draft, stack, "starting", "done", context.now);
  if (state === "cancelled") return;
  // These revisions must not become the rollback target.
  for (const earlier of listSuccessesWithFailedSpec(draft, { ...deploy, revision }, context.now))
    putRevision(draft, stack, {
      ...earlier.revision,
      state,
      error: `see revision ${revision.number}: ${revision.error}`,
    });
  // The rollback comes first, because the files of its specs are then no longer unused.
  const rollbackWarnings =
    state === "failed" ? yield* rollBackAutomatically(draft, { ...deploy, revision }, asAutomatic(actor)) : [];
  const unused = listUnusedObjects(draft, stack, state === "succeeded" ? plan.pruneExcept : undefined);
  const { removed, warnings } = yield* removeObjects(draft, unused, actor);
  const laterWarnings = [
    ...(plan.laterWarnings ?? []),
    ...warnings,
    ...(state === "succeeded" ? listToleratedProblems(draft, deploy) : []),
    ...rollbackWarnings,
  ];
  if (removed.length + laterWarnings.length > 0)
    draft.put("stackPlan", { ...plan, removed: [...(plan.removed ?? []), ...removed], laterWarnings });
}

function listToleratedProblems(draft: Draft, { stack, plan }: Deploy): readonly string[] {
  return plan.services.flatMap(({ name }) => {
    const service = findStackService(draft, stack, name);
    if (service === undefined) return [];
    const health = evaluateHealth(draft, service);
    if (isJob(service.spec) && hasJobFailed(health))
      return [`job ${name} has failed, which does not stop a rollback. For details, run: skein service logs ${name}`];
    const isolation = describeIsolatedService(draft, service);
    if (isolation !== undefined) return [`service ${isolation.title}, because ${isolation.cause}`];
    const nodes = listDownNodes(draft, service);
    return nodes.length === 0 ? [] : [`service ${name} may not be running, because ${describeDownNodes(nodes)}`];
  });
}
