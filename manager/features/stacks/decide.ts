import { type Instant, never } from "../../../base/clock.ts";
import { getMaximum } from "../../../base/collections.ts";
import { getDeletionTime } from "../../../model/cluster/clock-jump.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { getNodeName } from "../../../model/node/description.ts";
import { type HeldService, hasUnfinishedRelease, isCanaryPhase, isHeld } from "../../../model/release/hold.ts";
import { getMonitorMs } from "../../../model/service/monitor-period.ts";
import { type ConfiguredService, isJob } from "../../../model/service/service.ts";
import { describeDownNodes } from "../../../model/shared/down-nodes.ts";
import type { StackFailure } from "../../../model/stack/api.ts";
import { isSwitching } from "../../../model/stack/compose-takeover.ts";
import type { DeployStep } from "../../../model/stack/deploy-step.ts";
import { findUnfinishedRevision, type PlannedService, type Stack } from "../../../model/stack/stack.ts";
import { findCrashLoop } from "../../plan/rollout/crash-loop.ts";
import type { Failed, Health } from "../../plan/rollout/health.ts";
import type { IndexedView } from "../../store/reads.ts";
import { listDownNodes } from "./down-nodes.ts";
import { findFailingDependency } from "./failing-dependency.ts";
import {
  type Deploy,
  findStackService,
  getDeploy,
  hasSucceeded,
  listChanges,
  listDeploys,
  listRecordedServices,
  listWrittenNames,
} from "./history.ts";
import { checkPendingService, checkWrittenService } from "./interference.ts";
import { findEarlierWork } from "./safe-point.ts";
import type { CheckedTarget, Target } from "./target.ts";

export type Decision =
  | { readonly kind: "wait"; readonly wakeAt: Instant; readonly reason?: string }
  /** Take the next step. */
  | { readonly kind: "proceed" }
  /** Store the state, and restart the timeout. */
  | { readonly kind: "mark"; readonly state: "deploying" | "paused" }
  | Ending
  /** Turn off the automatic promotions of a revision that has ended without success. */
  | { readonly kind: "requirePromotion"; readonly services: readonly HeldService[] }
  /** The stack was removed, so its history is deleted. */
  | { readonly kind: "forget" };

export interface Ending {
  readonly kind: "end";
  readonly state: "succeeded" | "failed" | "cancelled";
  readonly error?: string;
  readonly failure?: StackFailure;
}

export interface DecisionInput {
  readonly view: View;
  readonly now: Instant;
  readonly getHealth: (service: ConfiguredService) => Health;
}

const defaultTimeoutMs = 600_000;
/** How long the parts of an abandoned first revision are kept, and the result of an action on a stack without a history. */
const stagingMs = 600_000;
/** Longer than the planner watches a completed update for crashes. */
const lateFailureMs = 600_000;
const idle: Decision = { kind: "wait", wakeAt: never };

/** Decides what happens next to a stack. The controller and its command both call this function. */
export function decide(stack: Stack, input: DecisionInput & { readonly view: IndexedView }): Decision {
  const { view, now } = input;
  const last = stack.revisions.at(-1);
  if (last === undefined) {
    if ((stack.preview ?? stack.takeover) !== undefined || stack.action?.state === "running") return idle;
    const usedAt = Math.max(stack.meta.createdAt, stack.action?.stepAt ?? 0);
    const wakeAt = getDeletionTime(view.cluster(), usedAt + stagingMs, usedAt);
    return now < wakeAt ? { kind: "wait", wakeAt } : { kind: "forget" };
  }
  const deploy = getDeploy(view, stack.id, last);
  if (findUnfinishedRevision(stack) !== undefined) return decideStep(deploy, input);
  // A client reads the cause of a failed takeover after its services have been removed.
  if (isSwitching(stack.takeover) || (stack.takeover?.phase === "undone" && !hasSucceeded(deploy))) return idle;
  if (!view.has("service", "stack", stack.id, ({ removedAt }) => removedAt !== undefined)) return { kind: "forget" };
  return findLateFailure(deploy, input) ?? findAbandonedCanaries(deploy, view) ?? idle;
}

/**
 * The promotion of these canary tasks would update one service without the rest of its revision, so only a user may
 * decide on it. A user's later retry of the update is not affected.
 */
function findAbandonedCanaries(deploy: Deploy, view: View): Decision | undefined {
  const { stack, plan, revision } = deploy;
  if (hasSucceeded(deploy)) return undefined;
  const written = listWrittenNames(deploy);
  // After its own timeout, the last service of a revision can still complete that revision.
  const isComplete = listChanges(deploy).every(({ name }) => written.has(name));
  const services = plan.services.flatMap((entry) => {
    const service = written.has(entry.name) ? findStackService(view, stack, entry.name) : undefined;
    if (service === undefined || !isHeld(service) || (isComplete && revision.failure?.Service === entry.name))
      return [];
    const { hold, startedAt } = service.updateStatus;
    const isAutomatic =
      getServiceSettings(service.spec).canary?.promoteAfterMs !== undefined && hold.needsPromotion !== true;
    const isWaiting =
      isAutomatic && isCanaryPhase(hold) && hold.phase !== "canary_failed" && startedAt <= (revision.finishedAt ?? 0);
    return isWaiting && checkWrittenService(view, entry, service) === undefined ? [service] : [];
  });
  return services.length === 0 ? undefined : { kind: "requirePromotion", services };
}

export function decideStep(deploy: Deploy, input: DecisionInput): Decision {
  const { stack, plan, revision } = deploy;
  const { view } = input;
  const takeoverWait = awaitTakeover(deploy, input);
  if (takeoverWait !== undefined) return takeoverWait;
  const writtenNames = listWrittenNames(deploy);
  const written: Target[] = [];
  const setbacks = new Map<string, Decision>();
  for (const entry of plan.services) {
    const [service, isWritten] = [findStackService(view, stack, entry.name), writtenNames.has(entry.name)];
    // A removal takes precedence over a failure, because an automatic rollback would recreate a stack that is being removed.
    if (entry.before === undefined ? isWritten && service === undefined : service?.id !== entry.before.id)
      return {
        kind: "end",
        state: "cancelled",
        error: `service ${entry.name} was removed during the ${revision.kind}`,
      };
    if (service === undefined) continue;
    if (isWritten) written.push({ entry, service });
    const failure = (isWritten ? checkWrittenService : checkPendingService)(view, entry, service);
    if (failure !== undefined) setbacks.set(entry.name, failAfterServiceRollback(deploy, service, failure, input.now));
  }
  // The service that was written first is the likely cause, because the later services may depend on it.
  const [setback] = [...writtenNames, ...setbacks.keys()].flatMap((name) => setbacks.get(name) ?? []);
  if (setback !== undefined) return setback;
  const step = plan.steps[revision.step];
  if (step === undefined) return { kind: "end", state: "succeeded" };
  if (step.kind !== "wait" && step.kind !== "verify") return awaitSafePoint(deploy, input, written);
  const checked = written.map((target) => ({ ...target, health: getTargetHealth(deploy, target, input) }));
  const decision = decideWait(deploy, step, checked, input);
  const failing = findFailingDependency(view, deploy, checked);
  if (failing === undefined || decision.kind === "end" || decision.kind === "mark") return decision;
  if (input.now >= failing.failsAt) return toFailure(failing.name, failing.failure);
  const wakeAt = Math.min(failing.failsAt, decision.kind === "wait" ? decision.wakeAt : never);
  return { kind: "wait", wakeAt, reason: failing.name };
}

/** A service takes its ports as soon as it exists, so no step runs before Compose's containers have stopped. */
function awaitTakeover(deploy: Deploy, { view, now }: DecisionInput): Decision | undefined {
  const takeover = view.stack(deploy.stack)?.takeover;
  if (takeover?.phase !== "preparing" && takeover?.phase !== "stopping") return undefined;
  const work = takeover.phase === "preparing" ? "pull the images" : `stop the Compose project ${takeover.project.name}`;
  const [reason, wakeAt] = [`${getNodeName(view, takeover.nodeId)} to ${work}`, getDeadline(deploy, [])];
  if (now < wakeAt) return { kind: "wait", wakeAt, reason };
  return { kind: "end", state: "failed", error: `timed out waiting for ${reason}` };
}

/** The revision ends once the service's own rollback has ended, so that the result shows what keeps running. */
function failAfterServiceRollback(deploy: Deploy, service: ConfiguredService, failure: Failed, now: Instant): Decision {
  const { Name } = service.spec;
  const wakeAt = getDeadline(deploy, []);
  const isRollingBack = service.updateStatus?.state === "rollback_started" && failure.cause !== "modified";
  return isRollingBack &&
    (deploy.revision.onFailure === "stay" || deploy.revision.previous === undefined) &&
    now < wakeAt
    ? { kind: "wait", wakeAt, reason: `the rollback of ${Name}` }
    : toFailure(Name, failure);
}

function toFailure(name: string, { cause, message, taskId }: Omit<Failed, "kind">): Ending {
  const failure = { Service: name, Cause: cause, ...(taskId !== undefined && { TaskID: taskId }) };
  return { kind: "end", state: "failed", error: `service ${name} did not converge: ${message}`, failure };
}

/** A migration from before this revision may use any service of the stack, so no service changes until it has ended. */
function awaitSafePoint(deploy: Deploy, { view, now }: DecisionInput, written: readonly Target[]): Decision {
  const { stack, plan, revision } = deploy;
  const updated = new Set(written.flatMap(({ entry }) => (entry.effect === "keep" ? [] : [entry.name])));
  const removals = plan.steps.slice(revision.step).flatMap((step) => (step.kind === "remove" ? [step] : []));
  for (const { name } of [...plan.services, ...plan.others, ...removals]) {
    const service = updated.has(name) ? undefined : findStackService(view, stack, name);
    const work = service && findEarlierWork(view, stack, service);
    if (work === undefined || now >= work.until) continue;
    const { reason, until } = work;
    const deadline = plan.timeoutMs === undefined ? never : getDeadline(deploy, []);
    if (now < deadline) return { kind: "wait", wakeAt: Math.min(deadline, until), reason };
    return toFailure(name, { cause: "timeout", message: `timed out waiting for ${reason}` });
  }
  return { kind: "proceed" };
}

/** Returns the health of a written service, as it counts for this revision. */
export function getTargetHealth({ revision }: Deploy, { entry, service }: Target, input: DecisionInput): Health {
  const health = input.getHealth(service);
  if (isJob(service.spec)) {
    // A rollback runs no job, so an earlier failure must not keep the other services on the bad version.
    return revision.kind === "rollback" && hasJobFailed(health) ? { kind: "running", stableAt: 0 } : health;
  }
  if (health.kind !== "running" || entry.effect === "keep") return health;
  if (entry.effect !== "change")
    return health.isOnDownNode === true
      ? { kind: "starting", message: describeDownNodes(listDownNodes(input.view, service)) }
      : health;
  // A revision pauses only after the monitor period. The pause resets `stepAt`, which must not restart that period.
  if (revision.state === "paused") return health;
  // A change that replaces no task can still fail, such as another port for a route.
  const monitoredUntil = health.stableAt === 0 ? 0 : revision.stepAt + getMonitorMs(service.spec.UpdateConfig);
  return { ...health, stableAt: Math.max(health.stableAt, monitoredUntil) };
}

export function hasJobFailed(health: Health): boolean {
  return health.kind === "failed" || (health.kind === "starting" && health.crash !== undefined);
}

type WaitStep = DeployStep & { kind: "wait" | "verify" };

function decideWait(
  deploy: Deploy,
  step: WaitStep,
  written: readonly CheckedTarget[],
  { view, now }: DecisionInput,
): Decision {
  const { revision, plan } = deploy;
  const required = step.kind === "verify" ? listUnverified(written, now) : listDependencies(deploy, step, written);
  const held = required.filter(({ health }) => health.kind === "held");
  // A pause ends the command with exit code 0, so the other services that have been written must work first.
  const awaited = (held.length === 0 ? required : listUnverified(written, now)).filter(
    ({ health, service }) => held.length === 0 || (health.kind !== "held" && !awaitsLaterRelease(service)),
  );
  for (const { entry, health } of awaited) if (health.kind === "failed") return toFailure(entry.name, health);
  const [first] = awaited;
  if (first === undefined) {
    if (held.length === 0) return { kind: "proceed" };
    if (revision.state !== "paused") return { kind: "mark", state: "paused" };
    return { kind: "wait", wakeAt: never, reason: `the promotion of ${formatNames(held)}` };
  }
  if (revision.state === "paused") return { kind: "mark", state: "deploying" };
  // An explicit timeout means that the user is prepared to wait for exactly that long.
  const isDefault = plan.timeoutMs === undefined;
  for (const { entry, health } of isDefault ? awaited : []) {
    const loop = findCrashLoop(health, written, revision.stepAt);
    if (loop !== undefined) return toFailure(entry.name, loop);
  }
  const isExtended = isDefault && awaited.some(hasOwnTimeout);
  const deadline = isExtended ? revision.stepAt + defaultTimeoutMs / 2 : getDeadline(deploy, awaited);
  if (now >= deadline)
    return isExtended
      ? { kind: "mark", state: "deploying" }
      : toTimeout(deploy, first, listBlockingNodes(view, awaited));
  const stableAt = getMaximum(awaited.map(({ health }) => (health.kind === "running" ? health.stableAt : never)));
  return { kind: "wait", wakeAt: Math.min(deadline, stableAt), reason: formatNames(awaited) };
}

function listUnverified(written: readonly CheckedTarget[], now: Instant): readonly CheckedTarget[] {
  const monitored = written.filter(({ health }) => health.kind === "running" && health.stableAt > now);
  return [...written.filter(({ health }) => health.kind !== "running"), ...monitored];
}

/** Returns the services that block a `wait` step. A service with canary tasks blocks it until their promotion. */
function listDependencies(
  { revision }: Deploy,
  step: DeployStep & { kind: "wait" },
  written: readonly CheckedTarget[],
): readonly CheckedTarget[] {
  const [running, released] = [new Set(step.running), new Set(step.released)];
  return written.filter(({ entry, service, health }) => {
    // The last step monitors all services together, so that a chain of services costs one monitor period.
    if (health.kind === "running" || (health.kind === "starting" && health.isRolledOut === true)) return false;
    // The bad version may be the reason why an unchanged dependency is down.
    if (running.has(entry.name)) return revision.kind !== "rollback" || entry.effect !== "keep";
    const hold = service.updateStatus?.hold;
    return released.has(entry.name) && (hasUnfinishedRelease(service) || (hold !== undefined && isCanaryPhase(hold)));
  });
}

/** Such a rollout cannot start before a later step of the revision. */
function awaitsLaterRelease({ updateStatus }: ConfiguredService): boolean {
  return updateStatus?.hold?.hasSucceeded === true && !isCanaryPhase(updateStatus.hold);
}

function hasOwnTimeout({ service }: Target): boolean {
  const phase = service.updateStatus?.hold?.phase;
  return phase === "release_running" || phase === "canary_observing";
}

/** The default timeout restarts whenever a rolling update replaces a task, so that a slow update is not a failure. */
function getDeadline({ plan: { timeoutMs }, revision }: Deploy, awaited: readonly CheckedTarget[]): Instant {
  if (timeoutMs !== undefined) return timeoutMs === 0 ? never : revision.stepAt + timeoutMs;
  const progress = awaited.map(({ health }) => (health.kind === "starting" ? (health.progressAt ?? 0) : 0));
  return getMaximum([revision.stepAt, ...progress]) + defaultTimeoutMs;
}

/** Returns the down nodes for which the services are waiting, or no nodes if a service has another problem. */
function listBlockingNodes(view: View, awaited: readonly CheckedTarget[]): readonly string[] {
  const nodesByService = awaited
    .filter(({ health }) => health.kind !== "running")
    .map(({ service, health }) =>
      health.kind === "starting" && health.crash === undefined ? listDownNodes(view, service) : [],
    );
  return nodesByService.some(({ length }) => length === 0) ? [] : [...new Set(nodesByService.flat())].sort();
}

function toTimeout(
  { plan: { timeoutMs = defaultTimeoutMs } }: Deploy,
  { entry, health }: CheckedTarget,
  DownNodes: readonly string[],
): Ending {
  const state = "message" in health ? health.message : "its monitor period has not ended";
  const nodes = DownNodes.length === 0 ? "" : describeDownNodes(DownNodes);
  const message = `timed out after ${timeoutMs / 1_000}s: ${state}${state.includes(nodes) ? "" : `; ${nodes}`}`;
  const ending = toFailure(entry.name, { cause: "timeout", message });
  return nodes === "" ? ending : { ...ending, failure: { Service: entry.name, Cause: "timeout", DownNodes } };
}

/** A version that crashes soon after its deploy must not remain the last successful revision. */
function findLateFailure({ stack, revision, plan }: Deploy, { view, now }: DecisionInput): Ending | undefined {
  const { kind, state, finishedAt = 0 } = revision;
  if (kind !== "deploy" || state !== "succeeded" || now > finishedAt + lateFailureMs) return undefined;
  let ending: Ending | undefined;
  for (const entry of plan.services) {
    const service = findStackService(view, stack, entry.name);
    if (service === undefined) return undefined;
    const { state: updateState, startedAt = 0 } = service.updateStatus ?? {};
    const isOwnUpdate = updateState === "paused" ? startedAt <= finishedAt : service.automaticRollback !== undefined;
    const failure = isOwnUpdate ? checkWrittenService(view, entry, service) : undefined;
    if (failure?.cause === "update") ending ??= toFailure(entry.name, failure);
  }
  return ending;
}

/** An update can fail after further revisions have kept its spec. Returns the earlier successes that have that spec. */
export function listSuccessesWithFailedSpec(view: View, failed: Deploy, now: Instant): readonly Deploy[] {
  const { failure } = failed.revision;
  const findEntry = ({ plan }: Deploy): PlannedService | undefined =>
    listRecordedServices(plan).find(({ name }) => name === failure?.Service);
  if (failure?.Cause !== "update" || findEntry(failed)?.effect !== "keep") return [];
  const successes = listDeploys(view, failed.stack).filter(hasSucceeded);
  const first = successes.findIndex((other) => findEntry(other)?.specId === findEntry(failed)?.specId);
  // A spec that has worked for longer is still a valid target, and so is the only success.
  if (first < 1 || now > (successes[first]?.revision.finishedAt ?? 0) + lateFailureMs) return [];
  const affected = successes.slice(first);
  return affected.every((other) => findEntry(other)?.specId === findEntry(failed)?.specId) ? affected : [];
}

function formatNames(targets: readonly Target[]): string {
  const names = targets.slice(0, 3).map(({ entry }) => entry.name);
  return names.join(", ") + (targets.length > names.length ? ` and ${targets.length - names.length} more` : "");
}
