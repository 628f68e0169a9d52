import { assertPresent } from "../../../../base/assert.ts";
import { omit } from "../../../../base/collections.ts";
import { mapPausably, type Pausable } from "../../../../base/pausable.ts";
import { isReservation } from "../../../../model/http/reservation.ts";
import { dependsOnLabel } from "../../../../model/labels/stack.ts";
import { isStopped } from "../../../../model/labels/stopped.ts";
import type { NetworkSpec } from "../../../../model/network/network.ts";
import { validateServiceSpec } from "../../../../model/parse/service-check.ts";
import { parseServiceSpec } from "../../../../model/parse/service-spec.ts";
import { isCanaryPhase, isHeld } from "../../../../model/release/hold.ts";
import { isUnpinnedFormOf } from "../../../../model/service/canonical-spec.ts";
import { type ConfiguredService, isJob, isUpdatePaused } from "../../../../model/service/service.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { asId } from "../../../../model/shared/id.ts";
import type { StackDeployResponse, StackObjectChange } from "../../../../model/stack/api.ts";
import { NetworkAllocations } from "../../../control/network/allocations.ts";
import { rejectIneffectiveSettings } from "../../../control/service/ineffective-settings.ts";
import { shareImage } from "../../../control/service/share-image.ts";
import { isSameStackObject } from "../../../control/service/stack.ts";
import { createDraft, type Draft } from "../../../store/draft.ts";
import { rejectRenamedWriters } from "../../../volume/writers.ts";
import { findStackService, listServices } from "../history.ts";
import { runsOnDeploy } from "../jobs.ts";
import { type DeployOrder, orderDeploy } from "../order/order.ts";
import { requireUnusedForAuth } from "../pruned-auth.ts";
import { mapNetworks, toRecordedSpec } from "../recorded-spec.ts";
import { summarize } from "../warnings/summarize.ts";
import { compareStates } from "../warnings/transition.ts";
import { listCostNotes, listWarnings } from "../warnings/warnings.ts";
import { resolveFiles, storeFiles, withoutDraftIds } from "./files.ts";
import { requireAuthServices } from "./forward-auth.ts";
import { releaseFreedPorts } from "./freed-ports.ts";
import { gateDeploy } from "./gate.ts";
import { type Actor, type DeployRequest, executeAs, type RequestedService, withSubject } from "./request.ts";
import { rejectRouteConflicts } from "./route-conflicts.ts";
import { applyStep } from "./steps.ts";

/** A deploy, or a rollback in the form of a deploy. */
export interface Proposal extends DeployRequest {
  /** The names of the services to remove. */
  readonly pruned: readonly string[];
  readonly rollbackTo?: number;
  /** See `StackDeployResponse`. */
  readonly keptDetails?: readonly string[];
  readonly isIncomplete?: boolean;
  /** Set for the rollback of an atomic deploy, which the history records even if the services have rolled back on their own. */
  readonly isAutomatic?: boolean;
  /** See `StackDeployResponse`. Unlike there, `warnings` does not include the notes. */
  readonly notes?: readonly string[];
}

export interface CheckedService {
  readonly requested: RequestedService;
  readonly before: ConfiguredService | undefined;
  readonly after: ConfiguredService;
  readonly change: StackObjectChange;
}

export interface CheckResult extends Pick<DeployOrder, "steps" | "laterReleases"> {
  /** Holds the new networks, secrets and configs. */
  readonly objects: Draft;
  /** Holds the effect of all steps, on top of `objects`. */
  readonly outcome: Draft;
  readonly services: readonly CheckedService[];
  readonly reservations: readonly ServiceSpec[];
  /** The services that are neither deployed nor removed. */
  readonly others: readonly ConfiguredService[];
  readonly changes: readonly StackObjectChange[];
  readonly report: Pick<StackDeployResponse, "Warnings" | "Notes" | "Confirmations" | "Losses">;
}

/** The revision stores its warnings, and has to fit into one Raft entry. */
const warningsMax = 1_000;

/** Validates and authorizes a whole revision by executing all of its steps in nested drafts. `draft` stays unchanged. */
export function* checkProposal(draft: Draft, proposal: Proposal, actor: Actor): Pausable<CheckResult> {
  const { id: stack, pruned, dnsNames, rollbackTo } = proposal;
  const objects = createDraft(draft);
  const [warnings, notes] = [[...proposal.warnings], [...(proposal.notes ?? [])]];
  const networks = yield* createNetworks(objects, proposal.networks, actor, warnings);
  const files = yield* storeFiles(objects, proposal, actor);
  const requested = yield* mapPausably(proposal.services, (service) =>
    withSubject(`service ${service.spec.Name}`, (): RequestedService => {
      const spec = resolveFiles(objects, service.spec, files, actor);
      // A rollback restores a spec that has been accepted before, and must not fail on a stricter check.
      if (rollbackTo !== undefined) return { ...service, spec };
      validateServiceSpec(spec);
      shareImage(objects, service, actor.context);
      return { ...service, spec: withoutNewOrderLabel(findStackService(draft, stack, spec.Name), spec) };
    }),
  );
  // An update checks its own spec. A preview has stricter rules for external volumes.
  if (rollbackTo === undefined && proposal.preview === undefined)
    for (const { spec } of requested)
      if (draft.serviceByName(spec.Name) === undefined) rejectIneffectiveSettings(draft, undefined, spec);
  const [specs, existing] = [requested.map(({ spec }) => spec), listServices(draft, stack)];
  const handledNames = new Set([...specs.map(({ Name }) => Name), ...pruned]);
  const others = existing.filter(({ spec }) => !handledNames.has(spec.Name) && !isReservation(spec));
  const routed = draft.find("service", "trait", "routed").map(({ spec }) => spec);
  requireUnusedForAuth({ stack, specs, pruned }, routed);
  const order = yield* orderDeploy({
    stack,
    services: requested,
    existing: yield* mapPausably(existing, ({ spec }) => toRecordedSpec(draft, spec)),
    pruned,
  });
  const reservations = yield* mapPausably(order.reservations, parseServiceSpec);
  const all = [...requested, ...reservations.map((spec) => ({ spec, dependsOn: [] }))];
  const input = { ...actor, stack, dnsNames, rollbackTo, services: new Map(all.map((each) => [each.spec.Name, each])) };
  const outcome = createDraft(objects);
  for (const step of order.steps) {
    // A restore only reports what it leaves undone, such as a job that it does not run.
    const isRestore = rollbackTo !== undefined && "name" in step && draft.serviceByName(step.name) !== undefined;
    (isRestore ? notes : warnings).push(...(yield* applyStep(outcome, step, input)));
    releaseFreedPorts(outcome, step);
  }
  const transition = compareStates(stack, draft, outcome);
  const inactive = new Set(proposal.inactive);
  const unlisted =
    rollbackTo === undefined ? others.map(({ spec }) => spec.Name).filter((name) => !inactive.has(name)) : [];
  yield* rejectRenamedWriters(draft, specs, others);
  requireAuthServices(outcome, specs);
  // A rollback is never refused, so it only warns about a conflict.
  if (rollbackTo === undefined) yield* rejectRouteConflicts(transition, unlisted);
  const { losses, unaccepted } = yield* gateDeploy(transition, unlisted, proposal);
  const final = yield* listWarnings(
    transition,
    { unlisted, losses, isRollback: rollbackTo !== undefined },
    actor.context,
  );
  notes.unshift(...final.notes);
  notes.push(...(yield* listCostNotes(transition, rollbackTo !== undefined, actor.context)));
  const confirmations = [...losses.map(({ Message }) => Message)];

  const allWarnings = [...new Set([...final.warnings, ...warnings, ...files.warnings])];
  const services = yield* mapPausably(requested, (service) => describeService(draft, outcome, service, proposal));
  const Details = [rollbackTo === undefined ? "not in the file" : `not in revision ${rollbackTo}`];
  const changes: readonly StackObjectChange[] = [
    ...services.map(({ change }) => change),
    ...pruned.map((Name) => ({ Kind: "service", Name, Effect: "remove", Details }) as const),
    ...others.map(({ spec: { Name } }) => ({ Kind: "service", Name, Effect: "keep", Details }) as const),
    ...networks,
    ...files.changes,
  ];
  return {
    objects,
    outcome,
    services,
    reservations,
    others,
    steps: order.steps,
    laterReleases: order.laterReleases,
    changes,
    report: {
      Warnings: [
        ...new Set([
          ...confirmations,
          ...summarize(allWarnings, warningsMax, (count) => `${count} more warnings are not shown`),
          ...notes,
        ]),
      ],
      ...(notes.length > 0 && { Notes: notes }),
      ...(confirmations.length > 0 && { Confirmations: confirmations }),
      ...(unaccepted.length > 0 && { Losses: unaccepted }),
    },
  };
}

function* createNetworks(
  draft: Draft,
  specs: readonly NetworkSpec[],
  actor: Actor,
  warnings: string[],
): Pausable<readonly StackObjectChange[]> {
  // Most deploys create no network.
  const hasNew = specs.some(({ Name }) => draft.networkByName(Name) === undefined);
  const context = {
    ...actor.context,
    ...(hasNew && { networkAllocations: new NetworkAllocations(draft) }),
  };
  return yield* mapPausably(specs, (spec) => createNetwork(draft, spec, { ...actor, context }, warnings));
}

function createNetwork(draft: Draft, spec: NetworkSpec, actor: Actor, warnings: string[]): StackObjectChange {
  const existing = draft.networkByName(spec.Name);
  const isNew = existing === undefined || !isSameStackObject(existing.spec, spec);
  const create = (): readonly string[] => executeAs(draft, { kind: "createNetwork", spec }, actor).warnings;
  if (isNew) warnings.push(...withSubject(`network ${spec.Name}`, create));
  return { Kind: "network", Name: spec.Name, Effect: isNew ? "create" : "keep", Details: [] };
}

/**
 * Services from `docker stack deploy` lack the label for `depends_on`. Adding it must not run a
 * job again, or replace an update in progress.
 */
function withoutNewOrderLabel(service: ConfiguredService | undefined, spec: ServiceSpec): ServiceSpec {
  if (service === undefined || service.spec.Labels[dependsOnLabel] !== undefined) return spec;
  const isUnscheduledJob = isJob(service.spec) && service.runs === undefined;
  const isUpdating = service.updateStatus?.state.endsWith("completed") === false;
  return isUnscheduledJob || isUpdating ? { ...spec, Labels: omit(spec.Labels, [dependsOnLabel]) } : spec;
}

function describeService(
  draft: Draft,
  outcome: Draft,
  requested: RequestedService,
  proposal: Proposal,
): CheckedService {
  const { Name, TaskTemplate } = requested.spec;
  const before = findStackService(draft, proposal.id, Name);
  const after = assertPresent(findStackService(outcome, proposal.id, Name), `the deployed service ${Name}`);
  const { Image } = after.spec.TaskTemplate.ContainerSpec;
  const nameIfNew = (id: string): string => draft.network(asId(id))?.id ?? outcome.network(asId(id))?.spec.Name ?? id;
  const change: StackObjectChange = {
    Kind: "service",
    Name,
    ...describeEffect(before, after),
    ...(proposal.isDryRun === true && { Spec: withoutDraftIds(draft, mapNetworks(after.spec, nameIfNew)) }),
    ...(isUnpinnedFormOf(TaskTemplate.ContainerSpec.Image, Image) && { KeptImage: Image }),
  };
  return { requested, before, after, change };
}

function describeEffect(
  before: ConfiguredService | undefined,
  after: ConfiguredService,
): Pick<StackObjectChange, "Effect" | "Details"> {
  if (before === undefined) return { Effect: "create", Details: [] };
  const restart = (...Details: string[]) => ({ Effect: "restart", Details }) as const;
  if (runsOnDeploy(after.spec) && (after.jobIteration === before.jobIteration || isStopped(after.spec)))
    return { Effect: after.spec === before.spec ? "keep" : "change", Details: [] };
  if (after.specVersion !== before.specVersion) return restart();
  if (after.jobIteration !== before.jobIteration)
    return after.spec === before.spec ? restart("the last run failed") : restart();
  if (isUpdatePaused(before) && !isUpdatePaused(after))
    return restart(`${after.spec.Mode.Replicated?.Replicas === 0 ? "ends" : "resumes"} the paused update`);
  if (
    isHeld(before) &&
    isHeld(after) &&
    (after.updateStatus.hold.phase !== before.updateStatus.hold.phase ||
      after.updateStatus.hold.needsPromotion !== before.updateStatus.hold.needsPromotion)
  )
    return restart(`retries the ${isCanaryPhase(after.updateStatus.hold) ? "canary tasks" : "release command"}`);
  return { Effect: after.spec === before.spec ? "keep" : "change", Details: [] };
}
