import type { Pausable } from "../../../../base/pausable.ts";
import { newMeta } from "../../../../model/cluster/meta.ts";
import type { Change } from "../../../../model/cluster/view.ts";
import { isSame } from "../../../../model/service/spec-equality.ts";
import { limits } from "../../../../model/shared/limit.ts";
import type { StackDeployResponse, StackObjectChange } from "../../../../model/stack/api.ts";
import {
  findUnfinishedRevision,
  getPlanId,
  type StackRevision,
  type StackSpec,
} from "../../../../model/stack/stack.ts";
import { evaluateHealth } from "../../../plan/rollout/health.ts";
import { createDraft, type Draft, mergeDraft } from "../../../store/draft.ts";
import { countJsonBytes, EntrySize } from "../../../store/entry-size.ts";
import { cancelAction } from "../actions/run.ts";
import { type Baseline, findBaseline } from "../baseline.ts";
import {
  type Deploy,
  findLastSuccess,
  findOrigin,
  getDeploy,
  hasSameSpecs,
  listDeploys,
  listRecordedServices,
  listServices,
  listWrittenNames,
} from "../history.ts";
import { type CheckResult, checkProposal, type Proposal } from "./check.ts";
import { clearFailedAttempt } from "./failed-attempt.ts";
import { type PlanContents, PlanRecorder } from "./record.ts";
import type { Actor } from "./request.ts";
import { forgetStack, listUnusedObjects, putRevision, removeObjects, trimHistory } from "./retention.ts";
import { retryFailedTasks } from "./retry.ts";

interface Admission {
  readonly response: StackDeployResponse;
  /** Set if only a part of the revision fits into this Raft entry. The caller must submit the request again. */
  readonly isPartial?: true;
  /** The specs that the caller should store first, because each further submission repeats the check. */
  readonly unstoredSpecs?: readonly StackSpec[];
}

/** Leaves room for one more file or spec, and for the plan. */
const storedBytesMax = limits.proposalBytesMax / 2;
const requestKeysMax = 20;

interface Candidate {
  readonly proposal: Proposal;
  readonly checked: CheckResult;
  readonly contents: PlanContents;
  readonly baseline: Baseline;
  readonly imported: PlanContents | undefined;
  readonly newSpecs: readonly StackSpec[];
  readonly response: StackDeployResponse;
}

export type Store = (draft: Draft, actor: Actor) => Pausable<Admission>;

/** Does not write to `view`. Returns the function that stores the revision. A dry run differs only in that it stores nothing. */
export function* checkAdmission(view: Draft, proposal: Proposal, checker: Actor): Pausable<Store> {
  const { id: stack, isDryRun } = proposal;
  const candidate = yield* prepare(view, proposal, checker);
  const isIdle = findUnfinishedRevision(view.stack(stack)) === undefined;
  const isUnchanged = isIdle && isDeployed(view, candidate, checker);
  if (!isUnchanged && listServices(candidate.checked.outcome, stack).length > 0)
    return (draft, actor) => storeCandidate(draft, candidate, actor);
  return function* (draft, actor) {
    const response = yield* applyAtOnce(isDryRun ? createDraft(draft) : draft, candidate, actor);
    return { response: { ...response, Unchanged: isUnchanged } };
  };
}

function* storeCandidate(draft: Draft, candidate: Candidate, actor: Actor): Pausable<Admission> {
  const { proposal, checked, response } = candidate;
  const { id: stack, isDryRun, requestKey } = proposal;
  const unfinished = findUnfinishedRevision(draft.stack(stack));
  if (unfinished !== undefined && isSameDeploy(getDeploy(draft, stack, unfinished), candidate)) {
    if (isDryRun === true) return { response };
    const requestKeys = [...(unfinished.requestKeys ?? []), ...(requestKey === undefined ? [] : [requestKey])];
    putRevision(draft, stack, { ...unfinished, requestKeys: requestKeys.slice(-requestKeysMax) });
    return { response: { ...response, Revision: unfinished.number } };
  }
  if (isDryRun === true) {
    const { Revision: _, ...predicted } = storeRevision(checked.outcome, candidate, actor);
    const removals = listUnusedObjects(checked.outcome, stack, proposal.pruneExcept).map(({ change }) => change);
    return { response: { ...predicted, Changes: [...predicted.Changes, ...removals] } };
  }
  const unstoredSpecs = yield* storePart(draft, candidate, actor);
  if (unstoredSpecs !== undefined) return { response, isPartial: true, unstoredSpecs };
  mergeDraft(draft, checked.objects);
  if (proposal.isAutomatic !== true) retryFailedTasks(draft, stack, actor.context.now);
  return { response: storeRevision(draft, candidate, actor) };
}

function* prepare(draft: Draft, proposal: Proposal, actor: Actor): Pausable<Candidate> {
  const { id: stack, rollbackTo } = proposal;
  const checked = yield* checkProposal(draft, proposal, actor);
  const recorder = new PlanRecorder(checked.objects, stack, actor.context);
  const baseline = findBaseline(draft, stack, { now: actor.context.now, isRollback: rollbackTo !== undefined });
  // The failed deploy has already recorded the state that its rollback restores.
  const imported =
    baseline.needsImport && proposal.isAutomatic !== true ? yield* recorder.recordImport(baseline) : undefined;
  const running = imported?.services ?? (baseline.record ? listRecordedServices(baseline.record.plan) : []);
  const contents = yield* recorder.recordRevision(checked, running);
  const { keptDetails = [], isIncomplete } = proposal;
  const keepsAll = keptDetails.length > 0 && checked.changes.every(({ Effect }) => Effect === "keep");
  const response = {
    Unchanged: false,
    ...(rollbackTo !== undefined && { RollbackTo: rollbackTo }),
    Changes: checked.changes,
    ...checked.report,
    ...(keptDetails.length > 0 && { KeptDetails: keptDetails }),
    ...((isIncomplete === true || keepsAll) && { IsIncomplete: true as const }),
  };
  return { proposal, checked, contents, baseline, imported, newSpecs: recorder.newSpecs, response };
}

function hasHistory(draft: Draft, stack: string): boolean {
  return (draft.stack(stack)?.revisions.length ?? 0) > 0;
}

/** Whether the services are healthy and have the requested specs, and these are not the specs of an unsuccessful revision. */
function isDeployed(draft: Draft, { proposal, checked, contents, imported }: Candidate, { context }: Actor): boolean {
  if (checked.changes.some(({ Effect }) => Effect !== "keep")) return false;
  const success = findLastSuccess(draft, proposal.id);
  // The history must show that the failure is resolved, even if the services have rolled back on their own.
  const isAfterFailure = success?.revision !== draft.stack(proposal.id)?.revisions.at(-1);
  if (isAfterFailure && (imported !== undefined || proposal.rollbackTo !== undefined)) return false;
  if (success === undefined && hasHistory(draft, proposal.id)) return false;
  const recorded = imported?.services ?? (success && listRecordedServices(success.plan));
  const recordedIds = new Set(recorded?.map(({ specId }) => specId));
  if (hasHistory(draft, proposal.id) && contents.services.some(({ specId }) => !recordedIds.has(specId))) return false;
  const isHealthy = checked.services.every(({ after }) => {
    const health = evaluateHealth(draft, after);
    return health.kind === "running" && health.stableAt <= context.now && health.isOnDownNode !== true;
  });
  return isHealthy && countBytes(checked.outcome.changes()) < storedBytesMax;
}

/** Applies a request that has nothing to wait for. It can still bring new registry credentials, or prune objects. */
function* applyAtOnce(
  draft: Draft,
  { proposal, checked, response }: Candidate,
  actor: Actor,
): Pausable<StackDeployResponse> {
  mergeDraft(draft, checked.objects);
  mergeDraft(draft, checked.outcome);
  retryFailedTasks(draft, proposal.id, actor.context.now);
  clearFailedAttempt(draft, proposal.id);
  if (listServices(draft, proposal.id).length === 0) forgetStack(draft, proposal.id);
  const { removed, warnings } = yield* removeObjects(
    draft,
    listUnusedObjects(draft, proposal.id, proposal.pruneExcept),
    actor,
  );
  return { ...response, Changes: [...response.Changes, ...removed], Warnings: [...response.Warnings, ...warnings] };
}

/** Whether the unfinished revision is going to do exactly what the request asks for, as when a CI job is run again. */
function isSameDeploy(deploy: Deploy, { proposal, checked, contents }: Candidate): boolean {
  const { plan, revision } = deploy;
  const written = listWrittenNames(deploy);
  return (
    checked.objects.empty &&
    hasSameSpecs(plan.services, contents.services) &&
    contents.services.every(({ name, effect }) => effect === "keep" || !written.has(name)) &&
    isSame(
      plan.services.map(({ dependsOn, extensionLabels }) => [dependsOn, extensionLabels]),
      contents.services.map(({ dependsOn, extensionLabels }) => [dependsOn, extensionLabels]),
    ) &&
    isSame(plan.others.map(({ name }) => name).sort(), contents.others.map(({ name }) => name).sort()) &&
    isSame(plan.registryAuths, contents.registryAuths) &&
    (plan.pruneExcept === undefined) === (proposal.pruneExcept === undefined) &&
    plan.timeoutMs === proposal.timeoutMs &&
    plan.grantId === proposal.grantId &&
    revision.rollbackTo === proposal.rollbackTo &&
    revision.onFailure === getFailurePolicy(proposal)
  );
}

function getFailurePolicy({ isAtomic, rollbackTo }: Proposal): StackRevision["onFailure"] {
  if (rollbackTo !== undefined || isAtomic === false) return "stay";
  return isAtomic === true ? "rollback" : "default";
}

/**
 * If the revision exceeds one Raft entry, stores some of its files and specs, which affects no service. The next
 * attempt finds them by their content. Files come first, because specs contain their IDs. Returns the remaining specs
 * that need no further file, or undefined if the revision fits.
 */
function* storePart(
  draft: Draft,
  { proposal, checked, newSpecs }: Candidate,
  actor: Actor,
): Pausable<readonly StackSpec[] | undefined> {
  const specs = newSpecs.map(toSpecChange);
  const files = checked.objects.changes().filter(({ table }) => table === "secret" || table === "config");
  const size = new EntrySize();
  for (const change of [...files, ...specs]) {
    if (size.bytes <= storedBytesMax) size.add(change);
    yield;
  }
  if (size.bytes <= storedBytesMax) return undefined;
  ensureStack(draft, proposal.id, actor);
  const count = yield* storeLeadingRows(draft, [...files, ...specs]);
  return count < files.length ? [] : newSpecs.slice(count - files.length);
}

/** Stores the specs that fit into one Raft entry, and returns the remaining specs. */
export function* storeSpecs(draft: Draft, specs: readonly StackSpec[]): Pausable<readonly StackSpec[]> {
  return specs.slice(yield* storeLeadingRows(draft, specs.map(toSpecChange)));
}

function toSpecChange(row: StackSpec): Change {
  return { table: "stackSpec", id: row.id, row };
}

/** Returns the number of rows that fit into one Raft entry. */
function* storeLeadingRows(draft: Draft, changes: readonly Change[]): Pausable<number> {
  let bytes = 0;
  for (const [index, { table, row }] of changes.entries()) {
    if (bytes >= storedBytesMax) return index;
    if (row !== undefined) draft.put(table, row);
    yield;
    bytes += countJsonBytes(row);
  }
  return changes.length;
}

export function countBytes(changes: readonly Change[]): number {
  const size = new EntrySize();
  for (const change of changes) if (change.table !== "audit") size.add(change);
  return size.bytes;
}

function ensureStack(draft: Draft, id: string, { context }: Actor): void {
  if (draft.stack(id) === undefined) draft.put("stack", { id, meta: newMeta(context.now), revisions: [] });
}

function storeRevision(draft: Draft, candidate: Candidate, actor: Actor): StackDeployResponse {
  const { id: stack, message, rollbackTo, requestKey, dnsNames, pruneExcept, timeoutMs, grantId } = candidate.proposal;
  const [{ now }, { by, ...permissions }] = [actor.context, actor.author];
  ensureStack(draft, stack, actor);
  for (const row of candidate.newSpecs) draft.put("stackSpec", row);
  const {
    imported,
    baseline: { record },
  } = candidate;
  const number = (draft.stack(stack)?.revisions.at(-1)?.number ?? 0) + (imported === undefined ? 1 : 2);
  cancelAction(draft, stack, `revision ${number} has taken over`);
  const deploys = listDeploys(draft, stack);
  const target = deploys.find(({ revision }) => revision.number === rollbackTo);
  const unfinished = findUnfinishedRevision(draft.stack(stack));
  if (unfinished !== undefined)
    putRevision(draft, stack, { ...unfinished, state: "superseded", supersededBy: number, finishedAt: now });
  if (imported !== undefined) storeImport(draft, { stack, number: number - 1, record }, imported, actor);
  const previous = imported === undefined ? record?.revision.number : number - 1;
  const response = { ...candidate.response, Revision: number, ...(unfinished && { Supersedes: unfinished.number }) };
  draft.put("stackPlan", {
    id: getPlanId(stack, number),
    meta: newMeta(now),
    ...candidate.contents,
    ...permissions,
    ...(grantId && { grantId }),
    ...(dnsNames && { dnsNames }),
    ...(pruneExcept && { pruneExcept }),
    ...(timeoutMs !== undefined && { timeoutMs }),
    response,
  });
  putRevision(draft, stack, {
    number,
    ...(rollbackTo === undefined
      ? { kind: "deploy" }
      : { kind: "rollback", rollbackTo, ...getOriginField(target, deploys) }),
    state: "deploying",
    createdAt: now,
    step: 0,
    stepAt: now,
    ...(by !== undefined && { by }),
    ...(message !== undefined && { message }),
    onFailure: getFailurePolicy(candidate.proposal),
    ...(previous !== undefined && { previous }),
    ...(requestKey !== undefined && { requestKeys: [requestKey] }),
  });
  trimHistory(draft, stack);
  return response;
}

function getOriginField(base: Deploy | undefined, deploys: readonly Deploy[]): Pick<StackRevision, "origin"> {
  const origin = base && findOrigin(base, deploys);
  return origin === undefined ? {} : { origin: origin.revision.number };
}

/** Lists the services in which an import differs from the revision that it is based on. */
function listImportedChanges({ services }: PlanContents, base: Deploy | undefined): readonly StackObjectChange[] {
  const [before, after] = [base === undefined ? [] : listRecordedServices(base.plan), services].map(
    (entries) => new Map(entries.map(({ name, specId }) => [name, specId])),
  );
  return [...new Set([...(before?.keys() ?? []), ...(after?.keys() ?? [])])]
    .filter((name) => before?.get(name) !== after?.get(name))
    .map((Name) => ({ Kind: "service", Name, Effect: after?.has(Name) === true ? "change" : "remove", Details: [] }));
}

function storeImport(
  draft: Draft,
  { stack, number, record: base }: { readonly stack: string; readonly number: number } & Pick<Baseline, "record">,
  contents: PlanContents,
  { context: { now } }: Actor,
): void {
  const deploys = listDeploys(draft, stack);
  const response = { Unchanged: true, Changes: listImportedChanges(contents, base), Warnings: [] };
  draft.put("stackPlan", { id: getPlanId(stack, number), meta: newMeta(now), ...contents, response });
  const times = { createdAt: now, finishedAt: now, stepAt: now };
  putRevision(draft, stack, {
    number,
    kind: "import",
    state: "succeeded",
    onFailure: "stay",
    ...(base && { previous: base.revision.number }),
    ...getOriginField(base, deploys),
    ...times,
    step: contents.steps.length,
  });
}
