import { omit } from "../../../../base/collections.ts";
import { SkeinError } from "../../../../base/error.ts";
import type { Pausable } from "../../../../base/pausable.ts";
import { withReplicas } from "../../../../model/labels/features/autoscaling.ts";
import { isSameRegistry } from "../../../../model/service/registry-auth.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import type { StackFailure } from "../../../../model/stack/api.ts";
import { listDataSources } from "../../../../model/stack/spec.ts";
import type { PlannedService } from "../../../../model/stack/stack.ts";
import { createDraft, type Draft, mergeDraft } from "../../../store/draft.ts";
import {
  type Deploy,
  findFallback,
  findStackService,
  getSpec,
  listDeploys,
  listRecordedServices,
  listServices,
  listWrittenNames,
  withKeptSpecs,
} from "../history.ts";
import { hasNewerVersion } from "../interference.ts";
import { findDataRisk, findOlderSpec, mayBeWorking } from "../kept-services.ts";
import { isOnSpec } from "../recorded-spec.ts";
import { admit } from "./admit.ts";
import { PlanRecorder } from "./record.ts";
import { type Actor, attempt } from "./request.ts";
import { putRevision } from "./retention.ts";
import { proposeRollback } from "./rollback.ts";

/*
 * No user reviews an automatic rollback, so it must not harm what works. It returns to the state before the deploy, except
 * that a service with data keeps a new image or volume with which it runs, because it may have converted its files.
 */

/** The spec to restore for each service, by name. */
type Specs = Map<string, ServiceSpec>;

/** Starts the rollback of a failed revision if it needs one, with the permissions of its author. Returns warnings. */
export function* rollBackAutomatically(draft: Draft, failed: Deploy, actor: Actor): Pausable<readonly string[]> {
  const { stack, revision } = failed;
  const deploys = listDeploys(draft, stack);
  const origin = revision.isAtomic === true ? failed : findOriginOfKeptService(draft, deploys, failed);
  if (origin === undefined) return [];
  const fallback = withKeptSpecs(findFallback(deploys), deploys);
  if (fallback === undefined) return [`stack ${stack} was not rolled back, because it has no successful revision`];
  const [to, { failure }] = [fallback.revision.number, revision];
  // The other client's update is newer than this revision, and may be the fix for it.
  if (failure?.Cause === "modified" && hasNewerVersion(draft, failed, failure.Service))
    return [`stack ${stack} was not rolled back, because that would undo the newer update of ${failure.Service}`];
  const nested = createDraft(draft);
  const specs = listPriorSpecs(nested, origin, fallback);
  const notes = keepServicesWithData(nested, stack, specs, failure);
  const target = toTarget(nested, { origin, fallback, specs }, actor);
  const [{ grantId }, message] = [failed.plan, `revision ${revision.number} failed`];
  const request = { id: stack, to, target, isAutomatic: true, message, ...(grantId && { grantId }) };
  const proposal = yield* attempt(proposeRollback(nested, request, actor));
  const result = proposal instanceof SkeinError ? proposal : yield* attempt(admit(nested, proposal, actor));
  if (result instanceof SkeinError) return [`failed to roll back stack ${stack} to revision ${to}: ${result.message}`];
  if (result.isPartial === true) return [`stack ${stack} was not rolled back: run "skein stack rollback ${stack}"`];
  mergeDraft(draft, nested);
  const { Revision, Warnings } = result.response;
  if (Revision !== undefined) putRevision(draft, stack, { ...revision, rolledBackBy: Revision });
  return [...notes, ...Warnings];
}

/** If an automatic rollback has failed because it kept the new version of a service, returns the atomic deploy. */
function findOriginOfKeptService(draft: Draft, deploys: readonly Deploy[], failed: Deploy): Deploy | undefined {
  const findOrigin = ({ revision: { number } }: Deploy): Deploy | undefined => {
    const previous = deploys.find(({ revision }) => revision.rolledBackBy === number);
    return previous === undefined || previous.revision.isAtomic === true ? previous : findOrigin(previous);
  };
  const origin = findOrigin(failed);
  const [kept, deployed] = [failed, origin].map((deploy) =>
    deploy?.plan.services.find(({ name }) => name === failed.revision.failure?.Service),
  );
  if (kept === undefined || deployed === undefined || deployed.effect === "keep") return undefined;
  const isKept = kept.effect === "keep" && isOnSpec(draft, getSpec(draft, kept), getSpec(draft, deployed));
  // A second attempt with the same result would repeat forever.
  const isRepeated = deploys.some(
    ({ revision }) =>
      revision.number > (origin?.revision.number ?? 0) &&
      revision.number < failed.revision.number &&
      revision.failure?.Service === kept.name,
  );
  return isKept && !isRepeated ? origin : undefined;
}

/** A service that did not work before the deploy gets its spec from the last success, but still keeps its replica count. */
function listPriorSpecs(draft: Draft, origin: Deploy, fallback: Deploy): Specs {
  const { stack, plan, revision } = origin;
  const specs: Specs = new Map(listRecordedServices(fallback.plan).map((entry) => [entry.name, getSpec(draft, entry)]));
  const written = listWrittenNames(origin);
  for (const { name, specId, works } of plan.prior ?? []) {
    const prior = draft.stackSpec(specId)?.spec;
    if (prior === undefined) continue;
    const entry = plan.services.find((each) => each.name === name);
    const deployed = entry !== undefined && written.has(name) ? getSpec(draft, entry) : prior;
    // The update before this deploy can still fail after the deploy has been accepted.
    const hasFailed =
      revision.failure?.Service === name && revision.failure.Cause === "update" && entry?.effect === "keep";
    const spec = works && !hasFailed ? prior : specs.get(name);
    if (spec === undefined) continue;
    // A count that differs from the deploy's count was set in the meantime.
    const current = getReplicas(findStackService(draft, stack, name)?.spec ?? deployed);
    const replicas = current === getReplicas(deployed) ? getReplicas(prior) : current;
    specs.set(name, replicas === undefined || spec.Mode.Replicated === undefined ? spec : withReplicas(spec, replicas));
  }
  return specs;
}

function getReplicas({ Mode }: ServiceSpec): number | undefined {
  return Mode.Replicated?.Replicas;
}

/** Replaces the specs that would run another image on a service's data, or switch to other data. Returns warnings. */
function keepServicesWithData(
  draft: Draft,
  stack: string,
  specs: Specs,
  failure: StackFailure | undefined,
): readonly string[] {
  const warnings: string[] = [];
  for (const service of listServices(draft, stack)) {
    const { spec } = service;
    const sources = listDataSources(spec);
    if (sources.length === 0 || !mayBeWorking(draft, service, failure)) continue;
    const older = findOlderSpec(spec, specs, (name) => findStackService(draft, stack, name) !== undefined);
    const risk = older && findDataRisk(spec, older);
    if (older === undefined || risk === undefined) continue;
    const cause = risk === "volume" ? "it now keeps its data" : "the previous image may be unable to read the data";
    const reason = `${cause} in ${sources.toSorted().join(", ")}`;
    specs.delete(older.Name);
    specs.set(spec.Name, spec);
    const instead = older.Name === spec.Name ? "" : `, and does not restore ${older.Name}`;
    warnings.push(`the rollback keeps the new version of service ${spec.Name}${instead}, because ${reason}`);
  }
  return warnings;
}

/** Stores the specs, and returns the last success with these specs instead of its own. */
function toTarget(
  draft: Draft,
  { origin, fallback, specs }: { readonly origin: Deploy; readonly fallback: Deploy; readonly specs: Specs },
  { context }: Actor,
): Deploy {
  const recorder = new PlanRecorder(draft, origin.stack, context);
  const recorded = listRecordedServices(fallback.plan);
  const services = [...specs].map(([name, spec]): PlannedService => {
    const entry = recorded.find((each) => each.name === name);
    const own = recorder.recordSpec(spec);
    if (own.specId === entry?.specId) return entry;
    const source = [...origin.plan.services, ...(origin.plan.prior ?? [])].find(({ specId }) => specId === own.specId);
    const extensionLabels = (source ?? entry)?.extensionLabels;
    // The credentials of the last success must not reach another registry.
    const base = entry && (isSameRegistry(getSpec(draft, entry), spec) ? entry : omit(entry, ["auth"]));
    return {
      ...(base && omit(base, ["isPushed"])),
      ...own,
      dependsOn: entry?.dependsOn ?? [],
      ...(extensionLabels && { extensionLabels }),
    };
  });
  for (const row of recorder.newSpecs) draft.put("stackSpec", row);
  const others = fallback.plan.others.filter((other) => !("specId" in other) && !specs.has(other.name));
  return { ...fallback, plan: { ...fallback.plan, services, others } };
}
