import { mapPausably, type Pausable } from "../../../../base/pausable.ts";
import { isStopped, withStoppedLabel } from "../../../../model/labels/stopped.ts";
import { releaseLabels } from "../../../../model/release/release-command.ts";
import { hasSameContainer } from "../../../../model/release/transitions.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { precondition, SkeinError } from "../../../../model/shared/error.ts";
import type { PlannedService } from "../../../../model/stack/stack.ts";
import type { Draft } from "../../../store/draft.ts";
import { findReferencedSecretOrConfig } from "../../../store/routes.ts";
import {
  type Deploy,
  findOrigin,
  findStackService,
  getSpec,
  hasSameSpecs,
  hasSucceeded,
  listDeploys,
  listRecordedServices,
  listWrittenNames,
} from "../history.ts";
import { describeSkippedJob, runsOnDeploy } from "../jobs.ts";
import { indexSpecs } from "../kept-services.ts";
import { isOnSpec } from "../recorded-spec.ts";
import { checkAdmission, type Store } from "./admit.ts";
import type { Proposal } from "./check.ts";
import { requireUndoableDeploy } from "./failed-attempt.ts";
import { listFileUses } from "./files.ts";
import { type Actor, attempt, type RequestedService, type RequestOptions } from "./request.ts";
import { chooseSpecs } from "./restored-specs.ts";
import { describeDefaultTarget, requireTarget } from "./rollback-target.ts";
import type { RestoreOptions } from "./stack-state.ts";

export interface RollbackRequest extends RequestOptions, Pick<RestoreOptions, "keep" | "isExact" | "isAutomatic"> {
  readonly to?: number;
}

/**
 * Checks a rollback like a deploy of the target's specs by the same user. A service that cannot be restored, for example
 * because its image was removed, stays as it is, so that the other services still return.
 */
export function* checkRollback(
  draft: Draft,
  request: RollbackRequest,
  actor: Actor,
): Pausable<{ readonly proposal: Proposal; readonly store: Store }> {
  const target = requireTarget(draft, request.id, request.to);
  if (request.to === undefined) requireUndoableDeploy(draft, target, actor.context.now);
  const obstacles = new Map<string, string>();
  function* check(): ReturnType<typeof checkRollback> {
    const proposal = yield* proposeRollback(draft, { ...request, obstacles, now: actor.context.now }, target, actor);
    return { proposal, store: yield* checkAdmission(draft, proposal, actor) };
  }
  for (;;) {
    const result = yield* attempt(check());
    if (!(result instanceof SkeinError)) return result;
    const name = listRecordedServices(target.plan).find((entry) =>
      result.message.startsWith(`service ${entry.name}: `),
    )?.name;
    // A user can choose another revision. An automatic rollback cannot, so it restores the other services.
    const isForbidden = result.http === 403 && request.isAutomatic !== true;
    if (name === undefined || obstacles.has(name) || isForbidden) throw result;
    obstacles.set(name, result.message.slice(`service ${name}: `.length));
  }
}

function* proposeRollback(
  draft: Draft,
  { obstacles, now, ...request }: RollbackRequest & RestoreOptions,
  chosen: Deploy,
  actor: Actor,
): Pausable<Proposal> {
  const { id: stack, to, isExact } = request;
  const deploys = listDeploys(draft, stack);
  // The repetition of a rollback deploys the same specs, including those that the rollback has kept.
  const repeated = deploys.find(({ revision }) => to === undefined && revision.number === chosen.revision.rollbackTo);
  const target = (isExact === true ? repeated : undefined) ?? chosen;
  const { plan, revision } = target;
  const { specs, untouched, pruned, details } = yield* chooseSpecs(draft, target, { ...request, obstacles, now });
  const later = deploys.filter((other) => other.revision.number > revision.number);
  const notes = [
    ...(to === undefined && target === chosen ? describeDefaultTarget(draft, target, deploys) : []),
    ...listIrreversibleEffects(draft, target, later, untouched),
  ];
  const [origin, recorded] = [findOrigin(target, deploys), listRecordedServices(plan)];
  const isOrigin =
    origin !== undefined && hasSucceeded(origin) && hasSameSpecs(listRecordedServices(origin.plan), recorded);
  // A deployer must not get the registry credentials that another user has sent.
  const mayUseAuth =
    actor.author.caller === undefined || (revision.by !== undefined && revision.by === actor.author.by);
  const entries = new Map(recorded.map((entry) => [entry.name, entry]));
  const warnings: string[] = [];
  const services = yield* mapPausably([...specs.values()], (spec): RequestedService => {
    const [entry, service] = [entries.get(spec.Name), findStackService(draft, stack, spec.Name)];
    const dependsOn = entry?.dependsOn.filter((name) => specs.has(name)) ?? [];
    const isRestored = entry !== undefined && getImage(getSpec(draft, entry)) === getImage(spec);
    const extensionLabels = service?.composeFile?.extensionLabels;
    const base =
      isRestored && !untouched.has(spec.Name)
        ? toRequestedService(draft, entry, mayUseAuth ? plan.registryAuths : [])
        : { ...(extensionLabels && { extensionLabels }) };
    if (isRestored && !untouched.has(spec.Name))
      warnings.push(...checkFiles(draft, spec, getSpec(draft, entry), target));
    if (!runsOnDeploy(spec) || service !== undefined) return { ...base, spec, dependsOn };
    notes.push(describeSkippedJob(spec.Name, "start"));
    return { ...base, spec: withStoppedLabel(spec, true), dependsOn };
  });
  const dnsNames = deploys.at(-1)?.plan.dnsNames;
  return {
    ...request,
    rollbackTo: (repeated ?? (isOrigin ? origin : target)).revision.number,
    services,
    networks: plan.networks,
    secrets: [],
    configs: [],
    pruned,
    ...(dnsNames && { dnsNames }),
    warnings,
    notes,
    keptDetails: [...new Set(details)],
    isIncomplete: obstacles.size > 0,
  };
}

function getImage({ TaskTemplate }: ServiceSpec): string {
  return TaskTemplate.ContainerSpec.Image;
}

export function toRequestedService(draft: Draft, entry: PlannedService, auths: readonly string[]): RequestedService {
  const registryAuth = entry.auth === undefined ? undefined : auths[entry.auth];
  return { ...entry, spec: getSpec(draft, entry), ...(registryAuth !== undefined && { registryAuth }) };
}

/** Throws if a user has removed a file, such as a leaked secret. Returns a warning for each file that was created again. */
function checkFiles(draft: Draft, spec: ServiceSpec, recorded: ServiceSpec, { revision }: Deploy): readonly string[] {
  const names = new Set(listFileUses(recorded).map(({ name }) => name));
  return listFileUses(spec).flatMap((use) => {
    const { kind, name, id } = use;
    const row = findReferencedSecretOrConfig(draft, use);
    if (row === undefined)
      throw precondition(
        `service ${spec.Name}: ${kind} ${name} of revision ${revision.number} was removed: ${kind === "secret" ? 'run "skein secret restore", ' : ""}create a ${kind} with this name, or choose another revision`,
      );
    const isReplaced = id === undefined ? row.meta.createdAt > revision.createdAt : row.id !== id;
    return isReplaced && names.has(name)
      ? [`${kind} ${name} was removed and created again, so the rollback uses its new content`]
      : [];
  });
}

/** Names the release commands and jobs of the deploys that this rollback undoes. Rollbacks and imports run neither. */
function listIrreversibleEffects(
  draft: Draft,
  target: Deploy,
  later: readonly Deploy[],
  kept: ReadonlySet<string>,
): readonly string[] {
  const rollback = later.findLast((deploy) => deploy.revision.kind === "rollback" && hasSucceeded(deploy))?.revision;
  const isUndone = (number: number): boolean =>
    rollback !== undefined && number > (rollback.rollbackTo ?? number) && number < rollback.number;
  const specs = later.flatMap((deploy) => {
    if (deploy.revision.kind !== "deploy" || isUndone(deploy.revision.number)) return [];
    const written = listWrittenNames(deploy);
    return deploy.plan.services
      .filter(
        ({ name, effect }) => written.has(name) && !kept.has(name) && (effect === "create" || effect === "restart"),
      )
      .map((entry) => getSpec(draft, entry));
  });
  const targetSpecs = indexSpecs(draft, target);
  const hasRunRelease = (spec: ServiceSpec): boolean => {
    const [older, service] = [targetSpecs.get(spec.Name), findStackService(draft, target.stack, spec.Name)];
    if (!(releaseLabels.command in spec.Labels) || (older !== undefined && hasSameContainer(older, spec))) return false;
    const hold = service !== undefined && isOnSpec(draft, service.spec, spec) ? service.updateStatus?.hold : undefined;
    return hold?.phase !== "release_pending" || hold.hasSucceeded === true;
  };
  const describe = (effect: string, affected: readonly ServiceSpec[]): readonly string[] =>
    affected.length === 0
      ? []
      : [`the rollback cannot undo ${effect} ${[...new Set(affected.map(({ Name }) => Name))].join(", ")}`];
  return [
    ...describe("migrations or other effects of the release command of", specs.filter(hasRunRelease)),
    ...describe(
      "migrations or other effects of the job",
      specs.filter((spec) => runsOnDeploy(spec) && !isStopped(spec)),
    ),
  ];
}
