import type { Instant } from "../../../base/clock.ts";
import { omit } from "../../../base/collections.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import { withOlderRoutePorts } from "../../../model/http/route-ports.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { applyRequestedReplicas, keepCurrentReplicas } from "../../../model/labels/features/autoscaling.ts";
import { getStartedAt } from "../../../model/labels/stopped.ts";
import { switchLabel } from "../../../model/labels/takeover.ts";
import { isHostOrNoneNetwork } from "../../../model/network/local.ts";
import { describeConflict, findBlocker } from "../../../model/operation/overlap.ts";
import { getRequestedService, isHeld, withTaskFieldsFrom } from "../../../model/release/hold.ts";
import {
  isSameSpec,
  keepEquivalentContainerSettings,
  producesSameTasks,
} from "../../../model/service/canonical-spec.ts";
import { keepFinishedTasks } from "../../../model/service/finished-tasks.ts";
import { tolerateInvalidSpec } from "../../../model/service/invalid-spec.ts";
import { bindAuthToRegistry, isSameRegistry } from "../../../model/service/registry-auth.ts";
import {
  createRevision,
  getRevisionsAfterRollback,
  getRevisionsAfterUpdate,
  getRollbackTarget,
  type RevisionOrigin,
  withRollbackAuth,
} from "../../../model/service/revision.ts";
import { validateSchedulingSettings } from "../../../model/service/scheduling-check.ts";
import {
  type ConfiguredService,
  getMode,
  isJob,
  isUpdatePaused,
  type Service,
} from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { notImplemented, precondition, SkeinError } from "../../../model/shared/error.ts";
import { findPreview } from "../../../model/stack/preview.ts";
import { isTerminal } from "../../../model/task/task.ts";
import { parseConstraints } from "../../../scheduler/constraint.ts";
import { isRevisionStep, type ServiceCheck } from "../../features/feature.ts";
import type { Draft } from "../../store/draft.ts";
import { getNetworks, nameKey } from "../../store/index.ts";
import { selectUnusedPlaceholders } from "../../store/placeholders.ts";
import { resolveSpec } from "../../store/references.ts";
import { listHostHolders } from "../../store/routes.ts";
import { getNextSpecVersion, resolveServiceRollback, type Version } from "../../store/service-rollback.ts";
import { rejectSecondWriter } from "../../volume/single-writer.ts";
import { rejectSecondDatabaseServer } from "../../volume/writers.ts";
import { done, isVersionCurrent, requireCurrentVersion, requireRow } from "../check.ts";
import type { Context } from "../context.ts";
import { getVolumeWarnings } from "../volume.ts";
import { withForcedRestart } from "./force-update.ts";
import { finalizeManualRollback, getInitialUpdateStatus, getRetryStatus, holdUpdate } from "./held-update.ts";
import { rejectIneffectiveSettings } from "./ineffective-settings.ts";
import { getNewJobFields, getRerunJobFields, getRolledBackJobFields, getUpdatedJobFields } from "./job.ts";
import { withSlotOrder } from "./slot-order.ts";
import { asComposeSpec, isFromComposeFile } from "./stack.ts";
import { getResumedStatus, joinUnfinishedUpdate } from "./unfinished-update.ts";

/** Stores a new service. The planner adds its addresses, dynamic ports and tasks in the same planning cycle. */
export function createService(
  draft: Draft,
  command: Command & { kind: "createService" },
  context: Context,
): CommandResult {
  const { registryAuth, by } = command;
  const name = command.spec.Name;
  const [existing] = draft.find("service", "name", nameKey(name));
  if (existing !== undefined) {
    const composeSpec = asComposeSpec(draft, existing, command.spec);
    if (composeSpec === undefined) throw new SkeinError("EXISTS", { kind: "service", name });
    const replacement = { ...command, spec: composeSpec, registryAuthFrom: "spec" } as const;
    const { warnings } = overwriteConcurrentChange(draft, getRequestedService(existing), replacement, context);
    return { id: existing.id, warnings };
  }
  const evictions = evictHostHolders(draft, command.spec, context);
  const scaledSpec = applyRequestedReplicas(validateAndResolveSpec(draft, command.spec, undefined));
  if (command.isStackRevision !== true) rejectSecondDatabaseServer(draft, command.spec);
  if (command.isStackRevision !== true) rejectIneffectiveSettings(draft, undefined, command.spec);
  const { spec } = scaledSpec;
  const warnings = checkWithFeatures(draft, spec, {
    service: undefined,
    context,
    isDeploy: isFromComposeFile(draft, command.spec),
  });
  const id = context.mint<"service">();
  draft.put("service", {
    id,
    meta: newMeta(context.now),
    ...scaledSpec,
    specVersion: 1,
    ...(by === undefined ? {} : { revision: createRevision(1, { now: context.now, by }) }),
    endpoint: { ports: [], virtualIps: [] },
    ...getNewJobFields(spec, context.now),
    ...getInitialUpdateStatus(spec, context.now),
    ...(registryAuth === undefined ? {} : { registryAuth: bindAuthToRegistry(registryAuth, spec) }),
  });
  return { id, warnings: [...evictions, ...warnings, ...getVolumeWarnings(draft, requireRow(draft, "service", id))] };
}

/**
 * Removes the services that hold a host of this spec and yield it: those of the stack's own previews, each with a warning,
 * and the unused placeholders of other stacks.
 */
function evictHostHolders(draft: Draft, spec: ServiceSpec, context: Context): readonly string[] {
  // The validation that follows reports an invalid spec.
  const holders = tolerateInvalidSpec(() => listHostHolders(draft, spec), []);
  const stack = spec.Labels?.[stackLabel] ?? "";
  const previews = holders.filter((other) => findPreview(draft, other.spec.Labels)?.parent === stack);
  for (const { id } of new Set([...previews, ...selectUnusedPlaceholders(draft, holders)]))
    removeService(draft, { kind: "removeService", id }, context);
  return previews.map(
    ({ spec: { Name } }) => `the preview's service ${Name} is removed, because service ${spec.Name} needs its host`,
  );
}

export function updateService(
  draft: Draft,
  command: Command & { kind: "updateService" },
  context: Context,
): CommandResult {
  const service = withSlotOrder(draft, getRequestedService(requireRow(draft, "service", command.id)));
  const composeSpec = command.rollback ? undefined : asComposeSpec(draft, service, command.spec);
  if (composeSpec === undefined) requireCurrentVersion(draft, "service", service, command.version);
  if (command.rollback) return rollBack(draft, service, context, command);
  if (composeSpec !== undefined && !isVersionCurrent(draft, "service", service, command.version))
    return overwriteConcurrentChange(draft, service, { ...command, spec: composeSpec }, context);
  const shouldRerunJob = command.rerunsJob === true && !hasUnseenRun(draft, service, command.version);
  const result = replaceSpec(draft, service, command, context);
  const updated = getRequestedService(requireRow(draft, "service", service.id));
  const run = shouldRerunJob && updated.spec === service.spec ? getRerunJobFields(updated, context.now) : undefined;
  if (run !== undefined) draft.put("service", { ...updated, ...run });
  return result;
}

/**
 * Whether a concurrent deploy may have started the job after the caller read the service. That run must not be
 * interrupted.
 */
function hasUnseenRun(draft: Draft, service: ConfiguredService, version: number): boolean {
  if (draft.before("service", service.id)?.jobIteration !== service.jobIteration) return true;
  return version < service.meta.version && [...draft.tasksOfService(service.id)].some((task) => !isTerminal(task));
}

/**
 * Overwrites a spec that changed after the caller read it. If two deploys with different compose files run
 * concurrently, the later deploy wins and gets a warning.
 */
function overwriteConcurrentChange(
  draft: Draft,
  service: ConfiguredService,
  command: ReplaceSpecCommand,
  context: Context,
): CommandResult {
  const { warnings } = replaceSpec(draft, service, command, context);
  if (draft.get("service", service.id)?.spec === service.spec) return { warnings };
  if (command.overwrite === false) throw new SkeinError("OUT_OF_SEQUENCE", {});
  const warning = `service ${service.spec.Name} was modified concurrently; this deploy overwrote that change`;
  return { warnings: [...warnings, warning] };
}

type ReplaceSpecCommand = Pick<
  Command & { kind: "updateService" },
  "spec" | "registryAuth" | "registryAuthFrom" | "overwrite" | "by" | "retriesHold"
>;

function replaceSpec(
  draft: Draft,
  service: ConfiguredService,
  command: ReplaceSpecCommand,
  context: Context,
): CommandResult {
  rejectNameOrModeChange(service.spec, command.spec);
  rejectIneffectiveSettings(draft, service.spec, command.spec);
  const evictions = evictHostHolders(draft, command.spec, context);
  const resolved = withForcedRestart(draft, service, validateAndResolveSpec(draft, command.spec, service));
  const isDeploy = isFromComposeFile(draft, command.spec);
  const { spec: requested, ...scale } = applyRequestedReplicas(
    tolerateInvalidSpec(() => keepFinishedTasks(service.spec, resolved), resolved),
    service,
    isDeploy,
  );
  const warnings = [...evictions, ...checkWithFeatures(draft, requested, { service, context, isDeploy })];
  const requestedAuth = command.registryAuth && bindAuthToRegistry(command.registryAuth, requested);
  const registryAuth = requestedAuth ?? selectRegistryAuth(service, command.registryAuthFrom);
  if (isSameSpec(service.spec, requested)) {
    const isRetry = isDeploy || command.retriesHold === true;
    const updateStatus = isHeld(service) ? getRetryStatus(service, { now: context.now, isRetry }) : undefined;
    if (updateStatus !== undefined) draft.put("service", { ...service, updateStatus });
    return applyNoOpUpdate(
      draft,
      updateStatus === undefined ? service : { ...service, updateStatus },
      registryAuth,
      context.now,
    );
  }
  const keepsTasks = producesSameTasks(service.spec, requested);
  // Changes to labels, scale and update settings do not restart tasks.
  const spec = keepsTasks
    ? withTaskFieldsFrom(service.spec, requested)
    : tolerateInvalidSpec(() => keepEquivalentContainerSettings(service.spec, requested), requested);
  const specVersion = keepsTasks ? service.specVersion : getNextSpecVersion(draft, service);
  // A new update cancels any running update, but may keep its rollback target (see `joinUnfinishedUpdate`).
  const kept = omit(service, ["updateStatus", "runs", "previousRegistryAuth", "scale"]);
  // If the update does not replace any task (for example, if it only scales the service), keep reporting the automatic
  // rollback. The failed release has not been deployed again.
  const rest = keepsTasks ? kept : omit(kept, ["automaticRollback"]);
  const updated: ConfiguredService = {
    ...rest,
    ...getRevisionsAfterUpdate(service, { spec, specVersion }, { now: context.now, by: command.by }),
    ...scale,
    previousSpec: service.spec,
    previousSpecVersion: service.specVersion,
    ...getStartedAt(service.spec, spec, context.now),
    ...getUpdatedJobFields(service, spec, context.now),
    ...(registryAuth === undefined ? {} : { registryAuth }),
    ...(service.registryAuth === undefined ? {} : { previousRegistryAuth: service.registryAuth }),
  };
  const options = { now: context.now, isRetry: isDeploy };
  const next = joinUnfinishedUpdate(draft, service, holdUpdate(draft, service, updated, options), options);
  draft.put("service", withOlderRoutePorts(draft, service, next));
  if (keepsTasks) return { warnings };
  for (const feature of context.features) feature.onServiceUpdate?.(draft, service, context);
  return { warnings: [...warnings, ...getWaitWarnings(draft, service, context)] };
}

/**
 * Hides the service immediately, which frees its name and ports. The stored service is deleted after its last task has
 * been deleted.
 */
export function removeService(
  draft: Draft,
  command: Command & { kind: "removeService" },
  { now }: Context,
): CommandResult {
  const service = getRequestedService(requireRow(draft, "service", command.id));
  draft.put("service", { ...service, removedAt: now });
  return done;
}

interface RollbackOptions extends Pick<RevisionOrigin, "by"> {
  /** Set if the rollback also restores the data and protection of its target. */
  readonly isExact?: boolean;
}

export function rollBack(
  draft: Draft,
  service: ConfiguredService,
  context: Context,
  options: RollbackOptions,
): CommandResult {
  const [{ now }, { by }] = [context, options];
  const previous = getRollbackTarget(service);
  // Never roll back to a temporary spec from `skein takeover`. Such a spec would stop the service or pin it to some of
  // its nodes.
  if (previous === undefined || previous.spec.Labels?.[switchLabel] !== undefined)
    throw precondition(`service ${service.id} does not have a previous spec`);
  const { to, warnings, keepsAll } = checkRollback(draft, service, previous, { context, ...options });
  if (keepsAll) return { warnings };
  const previousSpec = to.spec;
  const { runs: _, ...rest } = withRollbackAuth(service, previousSpec);
  const rolledBack: ConfiguredService = {
    ...rest,
    ...getRevisionsAfterRollback(service, to, { now, by }),
    previousSpec: service.spec,
    previousSpecVersion: service.specVersion,
    ...getStartedAt(service.spec, previousSpec, now),
    ...getRollbackStatus(service, "manually requested rollback", now),
    ...getRolledBackJobFields(service, previousSpec, now),
  };
  draft.put("service", withOlderRoutePorts(draft, service, finalizeManualRollback(service, rolledBack)));
  return { warnings: [...warnings, ...getWaitWarnings(draft, service, context)] };
}

/** Returns the version that a rollback to `target` writes. The warnings name the settings that the rollback keeps. */
export function checkRollback(
  draft: Draft,
  service: ConfiguredService,
  target: Version,
  { context, isExact }: RollbackOptions & { readonly context: Context },
): { readonly to: Version; readonly warnings: readonly string[]; readonly keepsAll: boolean } {
  const { spec, specVersion, notices } =
    isExact === true ? { ...target, notices: [] } : resolveServiceRollback(draft, service, target, context);
  // The spec's networks, secrets and configs may have been removed in the meantime.
  const to = { spec: validateAndResolveSpec(draft, keepCurrentReplicas(spec, service), service), specVersion };
  const warnings = [...checkWithFeatures(draft, to.spec, { service, context, isRollback: true }), ...notices];
  // The previous spec must stay the target, so that the user can still restore it.
  const keepsAll = notices.length > 0 && !isHeld(service) && isSameSpec(service.spec, to.spec);
  const hint =
    "nothing else differs, so nothing was rolled back. To restore these settings too, use skein service rollback --yes";
  return { to, warnings: keepsAll ? [...warnings, hint] : warnings, keepsAll };
}

/** The docker CLI shows no reason while an update makes no progress, so the response names the reason. */
function getWaitWarnings(draft: Draft, service: Service, context: Context): readonly string[] {
  const blocker = findBlocker(draft, service, { kind: "update" });
  if (blocker === undefined || blocker.kind === "release") return [];
  // A stack revision has a note instead, because --strict must not fail a routine upgrade.
  if (blocker.precedesUpdate === true && context.execute !== undefined) return [];
  return [`the update of service ${service.spec.Name} is delayed, because ${describeConflict(blocker)}`];
}

/**
 * Returns the update status at the start of a rollback. Jobs have no update status, because a job is rerun rather than
 * updated task by task.
 */
export function getRollbackStatus(
  { spec }: ConfiguredService,
  message: string,
  now: Instant,
): Pick<ConfiguredService, "updateStatus"> {
  return isJob(spec) ? {} : { updateStatus: { state: "rollback_started", startedAt: now, message } };
}

/** Validates a spec against the cluster state and returns it in stored form, with network IDs. */
export function validateAndResolveSpec(
  draft: Draft,
  spec: ServiceSpec,
  service: ConfiguredService | undefined,
): ServiceSpec {
  validateSchedulingSettings(spec, parseConstraints);
  const resolved = resolveSpec(draft, spec, service);
  rejectExclusiveNetworkConflicts(draft, resolved);
  return resolved;
}

/** Lets each feature check a spec that `validateAndResolveSpec` returned. Throws, or returns warnings. */
export function checkWithFeatures(draft: Draft, spec: ServiceSpec, check: ServiceCheck): readonly string[] {
  if (!isRevisionStep(check)) rejectSecondWriter(draft, spec, check.service);
  const warnings = check.context.features.flatMap(({ checkService }) => checkService?.(draft, spec, check) ?? []);
  return isRevisionStep(check) ? [] : warnings;
}

/**
 * Throws if a service on the `host` or `none` network also needs another network, including the routing mesh. Docker
 * Engine does not support that combination.
 */
function rejectExclusiveNetworkConflicts(draft: Draft, spec: ServiceSpec): void {
  const networks = getNetworks({ spec }).map(({ Target }) => draft.get("network", Target));
  const name = networks.find(isHostOrNoneNetwork)?.spec.Name;
  if (name === undefined) return;
  if (networks.length > 1) throw notImplemented(`Networks: ${name} cannot be combined with other networks`);
  // A task on the host's network can listen on the host's ports itself.
  if (name === "host" || (spec.EndpointSpec?.Ports ?? []).length === 0) return;
  throw notImplemented(`EndpointSpec.Ports: cannot publish ports on network ${name}`);
}

export function rejectNameOrModeChange(before: ServiceSpec, after: ServiceSpec): void {
  if (before.Name !== after.Name) throw unsupportedError("renaming services is not supported");
  if (getMode(before.Mode).kind !== getMode(after.Mode).kind)
    throw unsupportedError("service mode change is not allowed");
}

/**
 * Handles a no-op update. No new version or event is created, and the previous spec is kept for rollback. A paused
 * update is resumed, unless it is on hold for a release command or canary.
 */
function applyNoOpUpdate(
  draft: Draft,
  service: ConfiguredService,
  registryAuth: string | undefined,
  now: Instant,
): CommandResult {
  const rest = omit(service, ["updateStatus"]);
  const isPaused = isUpdatePaused(service);
  const kept = isPaused ? { ...rest, ...getResumedStatus(draft, service, now) } : service;
  const isNewAuth = registryAuth !== undefined && registryAuth !== service.registryAuth;
  const { spec, previousSpec = spec } = service;
  const shouldKeepPreviousAuth = service.registryAuth !== undefined && isSameRegistry(spec, previousSpec);
  const previous = shouldKeepPreviousAuth ? { previousRegistryAuth: service.registryAuth } : {};
  if (isPaused || isNewAuth) draft.put("service", isNewAuth ? { ...kept, registryAuth, ...previous } : kept);
  return done;
}

function selectRegistryAuth(service: ConfiguredService, from: "spec" | "previous-spec"): string | undefined {
  return from === "spec" ? service.registryAuth : service.previousRegistryAuth;
}

function unsupportedError(reason: string): SkeinError<"UNSUPPORTED"> {
  return new SkeinError("UNSUPPORTED", { reason });
}
