import { invalid, precondition, SkeinError } from "../../../../base/error.ts";
import { describeKeptServices, formatExceptions, formatRollbackCommand } from "../../../../base/kept-services.ts";
import { flatMapPausably, mapPausably, type Pausable } from "../../../../base/pausable.ts";
import { getCoveringWildcard } from "../../../../model/http/claims.ts";
import { describeKeptAccess, keepAccessRestrictions } from "../../../../model/http/kept-access.ts";
import { isReservation } from "../../../../model/http/reservation.ts";
import { getServiceSettings } from "../../../../model/labels/settings.ts";
import { isStopped, withStoppedLabel } from "../../../../model/labels/stopped.ts";
import { isHeld } from "../../../../model/release/hold.ts";
import { releaseLabels } from "../../../../model/release/release-command.ts";
import { hasSameContainer } from "../../../../model/release/transitions.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import type { PlannedService } from "../../../../model/stack/stack.ts";
import type { Draft } from "../../../store/draft.ts";
import { findReferencedSecretOrConfig } from "../../../store/routes.ts";
import {
  type Deploy,
  findOrigin,
  findPreviousVersion,
  findRollbackTarget,
  findStackService,
  getSpec,
  hasSameSpecs,
  hasSucceeded,
  listDeploys,
  listRecordedServices,
  listServices,
  listWrittenNames,
  withKeptSpecs,
} from "../history.ts";
import { describeSkippedJob, runsOnDeploy } from "../jobs.ts";
import { findOlderSpec, indexSpecs, listKeptServices } from "../kept-services.ts";
import { isOnSpec } from "../recorded-spec.ts";
import { findKeptVersion, listServicesAtRisk } from "../recovery.ts";
import type { Proposal } from "./check.ts";
import { listFileUses } from "./files.ts";
import type { Actor, RequestedService, RequestOptions } from "./request.ts";

export interface RollbackRequest extends RequestOptions {
  readonly to?: number;
  /** See `StackRollbackRequest.Keep`. */
  readonly keep?: readonly string[];
  readonly isAutomatic?: boolean;
  /** Replaces the stored contents of revision `to`. */
  readonly target?: Deploy;
}

/** Turns a rollback into a request for the target's specs, which is then checked like a deploy by the same user. */
export function* proposeRollback(draft: Draft, request: RollbackRequest, actor: Actor): Pausable<Proposal> {
  const { id: stack } = request;
  const target = request.target ?? requireTarget(draft, request);
  const { plan, revision } = target;
  const deploys = listDeploys(draft, stack);
  const { kept, skipped } = resolveKeptServices(draft, request, target);
  const recorded = listRecordedServices(plan);
  const entries = recorded.filter(({ name }) => !skipped.has(name));
  const later = deploys.filter((other) => other.revision.number > revision.number);
  const targetNames = new Set([...plan.services, ...plan.others].map(({ name }) => name));
  const laterEntries = later.flatMap((other) => [...other.plan.services, ...other.plan.others]);
  const ownedNames = new Set(laterEntries.flatMap(({ name, isOwned }) => (isOwned ? [name] : [])));
  const added = listServices(draft, stack).flatMap(({ spec }) =>
    targetNames.has(spec.Name) || isReservation(spec) ? [] : [spec.Name],
  );
  const warnings = yield* flatMapPausably(entries, (entry) => checkFiles(draft, getSpec(draft, entry), target));
  const isDefault = request.to === undefined;
  const notes = [
    ...(isDefault ? checkDefaultTarget(draft, deploys, target) : []),
    ...listIrreversibleEffects(draft, target, later, skipped),
  ];
  const origin = findOrigin(target, deploys);
  const version =
    origin !== undefined && hasSucceeded(origin) && hasSameSpecs(listRecordedServices(origin.plan), recorded)
      ? origin
      : target;
  // A deployer must not get the registry credentials that another user has sent.
  const mayUseAuth =
    actor.author.caller === undefined || (revision.by !== undefined && revision.by === actor.author.by);
  const listSharers = createHostIndex([
    ...entries.map((entry) => getSpec(draft, entry)),
    ...kept.map(({ spec }) => spec),
  ]);
  const services = yield* mapPausably(entries, (entry): RequestedService => {
    const service = toRequestedService(draft, entry, mayUseAuth ? plan.registryAuths : []);
    const { spec, warning } = checkAccess(draft, service.spec, listSharers, request);
    if (warning !== undefined) notes.push(`service ${entry.name}: ${warning}`);
    if (!runsOnDeploy(spec) || findStackService(draft, stack, entry.name) !== undefined) return { ...service, spec };
    notes.push(describeSkippedJob(entry.name, "start"));
    return { ...service, spec: withStoppedLabel(spec, true) };
  });
  const dnsNames = deploys.at(-1)?.plan.dnsNames;
  const atRisk = request.isAutomatic === true ? [] : listServicesAtRisk(draft, deploys, target);
  return {
    ...request,
    rollbackTo: version.revision.number,
    services: [...kept, ...services],
    keep: kept.map(({ spec }) => spec.Name),
    atRisk: atRisk.flatMap(({ spec: { Name }, isReplaced }) => (isReplaced || skipped.has(Name) ? [] : [Name])),
    networks: plan.networks,
    secrets: [],
    configs: [],
    pruned: [
      ...added.filter((name) => ownedNames.has(name) && !skipped.has(name)),
      // A failed rollback has created the service again whose data a kept service has taken over.
      ...[...skipped].filter(
        (name) => kept.every(({ spec }) => spec.Name !== name) && findStackService(draft, stack, name),
      ),
    ],
    ...(dnsNames && { dnsNames }),
    warnings,
    notes,
    confirmations: isDefault ? describeRolledBackTarget(target, version, deploys) : [],
  };
}

interface KeptServices {
  readonly kept: readonly RequestedService[];
  /** The names of the kept services, and their names in the target if they were renamed. */
  readonly skipped: ReadonlySet<string>;
}

function resolveKeptServices(draft: Draft, { id: stack, keep = [] }: RollbackRequest, target: Deploy): KeptServices {
  const [deploys, targetSpecs] = [listDeploys(draft, stack), indexSpecs(draft, target)];
  const [kept, skipped] = [new Map<string, RequestedService>(), new Set<string>()];
  for (const input of new Set(keep)) {
    const version = findKeptVersion(draft, deploys, input) ?? findKeptVersion(draft, deploys, `${stack}_${input}`);
    if (version === undefined)
      throw invalid(
        `Keep: stack ${stack} has no service ${input}: to list its services, run: skein stack services ${stack}`,
      );
    const { spec, extensionLabels, isReplaced } = version;
    const service = findStackService(draft, stack, spec.Name);
    // A restore would skip the release command.
    if (service !== undefined && isHeld(service) && service.previousSpec === undefined)
      throw precondition(
        `service ${spec.Name} has no version to keep, because its first release command has not succeeded`,
      );
    const older = findOlderSpec(
      spec,
      targetSpecs,
      (name) => !isReplaced && findStackService(draft, stack, name) !== undefined,
    );
    const dependsOn = target.plan.services.find(({ name }) => name === older?.Name)?.dependsOn ?? [];
    kept.set(spec.Name, { spec, dependsOn, ...(extensionLabels && { extensionLabels }) });
    skipped.add(spec.Name).add(older?.Name ?? spec.Name);
  }
  return { kept: [...kept.values()], skipped };
}

export function toRequestedService(draft: Draft, entry: PlannedService, auths: readonly string[]): RequestedService {
  const registryAuth = entry.auth === undefined ? undefined : auths[entry.auth];
  return { ...entry, spec: getSpec(draft, entry), ...(registryAuth !== undefined && { registryAuth }) };
}

function requireTarget(draft: Draft, { id, to }: RollbackRequest): Deploy {
  const stack = draft.stack(id);
  if (stack === undefined && listServices(draft, id).length === 0)
    throw new SkeinError("NOT_FOUND", { kind: "stack", name: id });
  if (stack === undefined)
    throw precondition(
      `stack ${id} has no history, which starts with the first change by skein stack deploy: use skein service rollback`,
    );
  const deploys = listDeploys(draft, id);
  const target =
    to === undefined
      ? withKeptSpecs(findRollbackTarget(draft, stack), deploys)
      : deploys.find(({ revision }) => revision.number === to);
  if (target !== undefined && hasSucceeded(target)) return target;
  const numbers = deploys.filter(hasSucceeded).map(({ revision }) => revision.number);
  const fix =
    numbers.length === 0
      ? "deploy a working version"
      : `choose a successful revision with --to (${numbers.join(", ")})`;
  if (target !== undefined) throw precondition(`revision ${to} of stack ${id} has not succeeded: ${fix}`);
  throw precondition(
    `stack ${id} has no ${to === undefined ? "earlier successful revision with other specs" : `revision ${to}`}: ${fix}`,
  );
}

/**
 * Throws if another command, such as `docker stack deploy`, has shipped an image since the latest revision. That image
 * may be the bad release or a failed hotfix for it, and a wrong guess would restore a version that the user does not want.
 * Returns a note if the latest deploy is already undone, or if the rollback goes back further than the last change.
 */
function checkDefaultTarget(draft: Draft, deploys: readonly Deploy[], target: Deploy): readonly string[] {
  const last = deploys.at(-1);
  if (last === undefined || !hasSucceeded(last)) return [];
  const { stack, revision } = last;
  const toCommand = (deploy: Deploy): string => formatRollbackCommand(stack, deploy.revision.number);
  if (revision.number === target.revision.number) {
    const [to = revision.number, kept] = [revision.rollbackTo, listKeptServices(draft, last, deploys)];
    const result = `revision ${revision.number} has already rolled back the latest deploy${formatExceptions(kept)}`;
    if (kept.length > 0) return [`${result}. ${describeKeptServices(stack, to, kept).join(" ")}`];
    // The restored revision is not an older version, even if the rollback has kept a manual replica count.
    const previous = findPreviousVersion(
      deploys.filter((deploy) => deploy.revision.number <= to && findRollbackOf(deploy, deploys) === undefined),
    );
    const hint = previous === undefined ? "" : `. To restore an older version, run: ${toCommand(previous)}`;
    return [`${result}${hint}`];
  }
  const entries = [last, target].flatMap(({ plan }) => listRecordedServices(plan));
  const getImage = ({ TaskTemplate }: ServiceSpec): string => TaskTemplate.ContainerSpec.Image;
  for (const [name, versions] of Map.groupBy(entries, (entry) => entry.name)) {
    const current = findStackService(draft, stack, name)?.spec;
    if (current !== undefined && versions.every((entry) => getImage(getSpec(draft, entry)) !== getImage(current)))
      throw precondition(
        `the rollback target is ambiguous, because the image of service ${name} has changed since revision ${revision.number}\n` +
          `To restore revision ${revision.number}, run: ${toCommand(last)}\n` +
          `To undo revision ${revision.number} too, run: ${toCommand(target)}`,
      );
  }
  const isModified = listRecordedServices(last.plan).some((entry) => {
    const current = findStackService(draft, stack, entry.name)?.spec;
    return current !== undefined && !isOnSpec(draft, current, getSpec(draft, entry));
  });
  return isModified
    ? [
        `the rollback undoes revision ${revision.number} too. To undo only the changes that other commands have made since, run: ${toCommand(last)}`,
      ]
    : [];
}

/** A colleague or a retried job may repeat a rollback, which then undoes the first one. */
function describeRolledBackTarget(target: Deploy, version: Deploy, deploys: readonly Deploy[]): readonly string[] {
  const rollback = findRollbackOf(target, deploys);
  if (rollback === undefined) return [];
  return [
    `this rollback restores revision ${version.revision.number}, which revision ${rollback.revision.number} has rolled back. To choose a revision, run "skein stack history ${target.stack}", and use --to`,
  ];
}

/** Returns a later rollback that has returned to an earlier version. The deploy is then probably broken, despite its success. */
function findRollbackOf(deploy: Deploy, deploys: readonly Deploy[]): Deploy | undefined {
  const [{ number, rollbackTo: version = number }, entries] = [deploy.revision, listRecordedServices(deploy.plan)];
  return deploys.findLast(
    ({ revision: { number: later, rollbackTo = number }, plan }) =>
      later > number &&
      rollbackTo < number &&
      rollbackTo !== version &&
      !hasSameSpecs(listRecordedServices(plan), entries),
  );
}

/** Throws if a user has removed a file, such as a leaked secret. Returns a warning for each file that was created again. */
function checkFiles(draft: Draft, spec: ServiceSpec, { revision }: Deploy): readonly string[] {
  return listFileUses(spec).flatMap((use) => {
    const { kind, name, id } = use;
    const row = findReferencedSecretOrConfig(draft, use);
    if (row === undefined)
      throw precondition(
        `service ${spec.Name}: ${kind} ${name} of revision ${revision.number} was removed: create a ${kind} with this name, or choose another revision`,
      );
    const isReplaced = id === undefined ? row.meta.createdAt > revision.createdAt : row.id !== id;
    return isReplaced ? [`${kind} ${name} was removed and created again, so the rollback uses its new content`] : [];
  });
}

/** Returns the other specs whose routes match a host of the restored or the current spec. */
type HostIndex = (restored: ServiceSpec, current: ServiceSpec) => readonly ServiceSpec[];

function createHostIndex(specs: readonly ServiceSpec[]): HostIndex {
  const uses = Map.groupBy(
    specs.flatMap((spec) => listHosts(spec).map((host) => ({ host, spec }))),
    ({ host }) => host,
  );
  return (restored, current) => {
    const hosts = [restored, current].flatMap(listHosts).flatMap((host) => [host, getCoveringWildcard(host) ?? host]);
    const sharers = new Set<ServiceSpec>();
    for (const host of new Set(hosts)) for (const { spec } of uses.get(host) ?? []) sharers.add(spec);
    return [...sharers].filter((spec) => spec !== restored);
  };
}

function listHosts(spec: ServiceSpec): readonly string[] {
  return [...new Set(getServiceSettings(spec).routes.flatMap(({ hosts }) => hosts))];
}

/** Like the automatic rollback of a service, that of a stack does not make a protected URL public. */
function checkAccess(
  draft: Draft,
  spec: ServiceSpec,
  listSharers: HostIndex,
  { id, isAutomatic }: RollbackRequest,
): { readonly spec: ServiceSpec; readonly warning?: string } {
  const current = findStackService(draft, id, spec.Name)?.spec;
  if (current === undefined || listHosts(spec).length === 0 || isOnSpec(draft, current, spec)) return { spec };
  const others = listSharers(spec, current).map(({ Labels }) => Labels);
  const { labels, keptLabels } = keepAccessRestrictions(spec.Labels, current.Labels, others);
  if (keptLabels.length === 0) return { spec };
  if (isAutomatic === true) return { spec: { ...spec, Labels: labels }, warning: describeKeptAccess(keptLabels) };
  // A restriction that disappears gets a warning, as in a deploy.
  const reverted = keptLabels.filter((label) => label in spec.Labels).join(", ");
  const warning = `the rollback reverts access restrictions (${reverted}): check them with skein route ls`;
  return reverted === "" ? { spec } : { spec, warning };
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
