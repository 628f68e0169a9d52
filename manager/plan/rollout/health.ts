import type { Instant } from "../../../base/clock.ts";
import { getMaximum } from "../../../base/collections.ts";
import type { View } from "../../../model/cluster/view.ts";
import { parseStoredRoutes } from "../../../model/http/route.ts";
import { getClosedPorts } from "../../../model/http/route-ports.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { isStopped } from "../../../model/labels/stopped.ts";
import { getReportedUpdateState, getServingService, isCanaryPhase, isReplica } from "../../../model/release/hold.ts";
import { getStableAt } from "../../../model/service/crash-loop.ts";
import { describeRemovedMembers } from "../../../model/service/members.ts";
import { mountsData } from "../../../model/service/mount-kind.ts";
import { type ConfiguredService, getMode, isJob } from "../../../model/service/service.ts";
import { describeTaskFailure, type UpdateFailure } from "../../../model/service/update-failure.ts";
import type { StackFailure } from "../../../model/stack/api.ts";
import { isBackend, selectBackends } from "../../../model/task/backends.ts";
import { describeMissingPrimary, describeUnready, failsReadyCheck } from "../../../model/task/checks.ts";
import { describeClosedPorts } from "../../../model/task/closed-ports.ts";
import { isUpdateStep } from "../../../model/task/origin.ts";
import {
  compareByAge,
  exitedOnItsOwn,
  hasFailed,
  isLive,
  isRunning,
  mayBeRunning,
  type Task,
} from "../../../model/task/task.ts";
import { isOutdated } from "../reconcile/outdated.ts";

/** How far a service is from its current spec. It depends only on the service and its tasks, and not on the time. */
export type Health =
  /** `isOnDownNode`: a task counts as running, although its node is down. */
  | { readonly kind: "running"; readonly stableAt: Instant; readonly isOnDownNode?: boolean }
  | { readonly kind: "held" }
  | Starting
  | Failed;

interface Starting {
  readonly kind: "starting";
  readonly message: string;
  /** When a rolling update last replaced a task. */
  readonly progressAt?: Instant;
  readonly crash?: Crash;
  /** Every replica runs the new spec at its first attempt, and the update only awaits the end of its monitor period. */
  readonly isRolledOut?: boolean;
  /** A new task that fails its check while an old task gets the traffic. */
  readonly bypassedTask?: Task;
}

export interface Crash {
  readonly count: number;
  readonly at: Instant;
  readonly error: string;
  readonly isRejection: boolean;
  readonly taskId: string | undefined;
}

export interface Failed {
  readonly kind: "failed";
  readonly cause: StackFailure["Cause"];
  readonly message: string;
  readonly taskId?: string | undefined;
}

/** A global service without tasks is complete if no node qualifies, but a busy planner may not have reached it yet. */
const planningGraceMs = 1_000;

export function evaluateHealth(view: View, service: ConfiguredService): Health {
  if (isStopped(service.spec) || service.runs !== undefined) return evaluateReplicas(view, service);
  const status = service.updateStatus;
  if (status?.hold?.phase === "canary_ready") return { kind: "held" };
  const failure = findUpdateFailure(service);
  if (failure !== undefined) return failure;
  if (status?.hold !== undefined) return { kind: "starting", message: status.message };
  const health = evaluateReplicas(view, service);
  if (status?.state !== "updating" && status?.state !== "rollback_started") return health;
  const replacements = listCurrentReplicas(view, service).filter(
    (task) => isUpdateStep(task) && task.restart === undefined,
  );
  const progressAt = getMaximum([0, ...replacements.map((task) => task.status.runningAt ?? 0)]);
  if (health.kind === "starting") {
    const bypassedTask = findBypassedTask(view, service, replacements);
    return { ...health, progressAt, ...(bypassedTask && { bypassedTask }) };
  }
  const isRolledOut = health.kind === "running" && health.isOnDownNode !== true && !hasUnprovenReplica(view, service);
  return { kind: "starting", message: status.message, progressAt, ...(isRolledOut && { isRolledOut }) };
}

function findBypassedTask(view: View, service: ConfiguredService, replacements: readonly Task[]): Task | undefined {
  const failing = replacements.find((task) => isRunning(task) && failsReadyCheck(task));
  if (failing === undefined) return undefined;
  const backends = selectBackends(service, [...view.tasksOfService(service.id)]);
  return backends.some((task) => isOutdated(task, service, view)) ? failing : undefined;
}

/** A restarted replica may be in a crash loop, so a rollback would not keep it, even if a dependent had used its data. */
function hasUnprovenReplica(view: View, service: ConfiguredService): boolean {
  const tasks = [...view.tasksOfService(service.id)];
  const backends = new Set(selectBackends(service, tasks));
  const isStandby = (task: Task): boolean => isBackend(task) && !backends.has(task) && !mountsData(task.spec);
  return tasks
    .filter((task) => isReplica(task) && isLive(task))
    .some((task) => (isOutdated(task, service, view) ? !isStandby(task) : task.restart !== undefined));
}

/**
 * Evaluates only the tasks, whatever the state of the update is. An update stays paused even if its tasks recover, and
 * the replicas of a held update keep the previous spec.
 */
export function evaluateReplicas(view: View, requested: ConfiguredService): Health {
  const service = getServingService(requested);
  if (isStopped(service.spec)) {
    const isStopping = [...view.tasksOfService(service.id)].some(
      (task) => task.role.kind !== "run" && mayBeRunning(task),
    );
    return isStopping ? { kind: "starting", message: "its tasks are stopping" } : { kind: "running", stableAt: 0 };
  }
  // A deploy does not wait for the next run of a scheduled job.
  if (service.runs !== undefined) return { kind: "running", stableAt: 0 };
  const replicas = listCurrentReplicas(view, service);
  return withCheckResults(service, replicas, evaluateSlots(service, groupBySlot(replicas)));
}

/** The stored results are from the previous checks until the nodes have probed again. */
const checkReportMs = 5_000;

function withCheckResults(service: ConfiguredService, replicas: readonly Task[], health: Health): Health {
  const { ready, primary } = getServiceSettings(service.spec).checks;
  const running = replicas.filter(isRunning);
  if (health.kind !== "running" || (ready ?? primary) === undefined || running.length === 0) return health;
  const message = primary && describeMissingPrimary(running);
  if (message !== undefined) return { kind: "starting", message };
  const resultsAt = service.meta.updatedAt + checkReportMs + getMajorityLossMs(service);
  return { ...health, stableAt: Math.max(health.stableAt, resultsAt) };
}

/** After a set is scaled below its majority, the checks keep passing until they have used up their retries. */
function getMajorityLossMs({ spec, previousSpec }: ConfiguredService): number {
  if (describeRemovedMembers(previousSpec, spec) === undefined) return 0;
  const checks = Object.values(getServiceSettings(spec).checks);
  return getMaximum(checks.map(({ intervalMs, timeoutMs, retries }) => intervalMs + retries * timeoutMs));
}

/** Returns the replicas that have the service's spec, oldest first. */
export function listCurrentReplicas(view: View, service: ConfiguredService): readonly Task[] {
  return [...view.tasksOfService(service.id)]
    .filter((task) => isCurrentReplica(view, service, task))
    .sort(compareByAge);
}

function groupBySlot(tasks: readonly Task[]): readonly (readonly Task[])[] {
  return [...Map.groupBy(tasks, ({ slot, nodeId }) => slot || nodeId).values()];
}

/** Returns the reason why an update or rollback of the service is paused. */
export function findUpdateFailure({ updateStatus: status, spec }: ConfiguredService): Failed | undefined {
  if (status === undefined || !getReportedUpdateState(status).endsWith("paused") || isStopped(spec)) return undefined;
  const { hold, state, message, failure } = status;
  // The node of a release command may only be restarting skeind, so an unknown result fails only with the timeout.
  if (hold?.phase === "canary_ready" || hold?.phase === "release_unknown") return undefined;
  const isRelease = hold !== undefined && !isCanaryPhase(hold);
  return {
    kind: "failed",
    cause: isRelease ? "release" : "update",
    message: `${state === "paused" ? "update" : "rollback"} paused: ${describeUpdateFailure(message, failure)}`,
    taskId: hold?.phase === "release_failed" ? hold.releaseTaskId : failure?.taskId,
  };
}

/** Docker's message for a failed task has its ID, but not its error. Further remarks follow a semicolon. */
export function describeUpdateFailure(message: string, failure: UpdateFailure | undefined): string {
  return failure === undefined
    ? message
    : message.replace(
        /^[^;]* due to failure or early termination of task [^;]+/,
        () => `a new task failed: ${failure.cause}`,
      );
}

/** Whether a replica has stopped without finishing its work, and the restart policy has not replaced it. */
export function hasAbandonedReplica(view: View, service: ConfiguredService): boolean {
  const { spec } = service;
  if (isJob(spec) || isStopped(spec) || alwaysRestarts(service)) return false;
  return groupBySlot(listCurrentReplicas(view, service)).some((slotTasks) => {
    const last = slotTasks.at(-1);
    if (last === undefined || slotTasks.some(isLive)) return false;
    if (last.status.state === "complete") return isServer(service, last);
    // A global service needs no replacement for a task whose node no longer qualifies.
    return spec.Mode.Global === undefined || hasFailed(last);
  });
}

/** A command that has run this long is taken for a server, not for a setup step that is meant to exit. */
const serverUptimeMs = 10 * 60_000;

/** A server exits with code 0 too, for example at a reboot. A long run with `restart: "no"` may be an import instead. */
function isServer({ spec }: ConfiguredService, { status }: Task): boolean {
  const { ContainerSpec, RestartPolicy } = spec.TaskTemplate;
  const hasHealthCheck = (ContainerSpec.Healthcheck?.Test?.[0] ?? "NONE") !== "NONE";
  const hasClients = (spec.EndpointSpec?.Ports ?? []).length + parseStoredRoutes(spec.Labels).length > 0;
  const uptimeMs = status.timestamp - (status.runningAt ?? status.timestamp);
  return hasHealthCheck || hasClients || (RestartPolicy?.Condition !== "none" && uptimeMs >= serverUptimeMs);
}

function alwaysRestarts({ spec }: ConfiguredService): boolean {
  const { Condition = "any", MaxAttempts = 0 } = spec.TaskTemplate.RestartPolicy ?? {};
  return Condition === "any" && MaxAttempts === 0;
}

function isCurrentReplica(view: View, service: ConfiguredService, task: Task): boolean {
  if (!isReplica(task) || task.desiredState === "remove") return false;
  if (isJob(service.spec)) return task.jobIteration === service.jobIteration;
  return (isLive(task) || task.meta.createdAt >= (service.startedAt ?? 0)) && !isOutdated(task, service, view);
}

function evaluateSlots(service: ConfiguredService, tasksBySlot: readonly (readonly Task[])[]): Health {
  const slots = tasksBySlot.flatMap((tasks) => evaluateSlot(service, tasks) ?? []);
  const mode = getMode(service.spec.Mode);
  const desired = "replicas" in mode ? mode.replicas : "completions" in mode ? mode.completions : slots.length;
  const running = slots.filter((slot) => slot.kind === "running");
  if (running.length >= desired) {
    const plannedAt = slots.length === 0 && mode.kind !== "replicated" ? service.meta.updatedAt + planningGraceMs : 0;
    const stableAt = getMaximum([plannedAt, ...running.map((slot) => slot.stableAt)]);
    return { kind: "running", stableAt, isOnDownNode: running.some(({ isOnDownNode }) => isOnDownNode) };
  }
  const failed = slots.find((slot) => slot.kind === "failed");
  if (failed !== undefined) return failed;
  const [worst] = slots
    .filter((slot) => slot.kind === "starting")
    .sort((left, right) => (right.crash?.count ?? 0) - (left.crash?.count ?? 0));
  // The tasks that an update has not replaced yet are not counted, although they may be running.
  const isUpdating = service.updateStatus?.state.endsWith("completed") === false;
  const counts = `${running.length}/${desired} ${isJob(service.spec) ? "complete" : isUpdating ? "updated" : "running"}`;
  return { kind: "starting", ...worst, message: worst?.message ? `${counts}: ${worst.message}` : counts };
}

/** `tasks` are sorted oldest first. Returns undefined if the slot is no longer in use. */
export function evaluateSlot(service: ConfiguredService, tasks: readonly Task[]): Health | undefined {
  const { spec } = service;
  if (isJob(spec) && tasks.some(({ status }) => status.state === "complete")) return { kind: "running", stableAt: 0 };
  const live = tasks.findLast(isLive) ?? findTaskAwaitingRetry(service, tasks);
  if (live === undefined) return evaluateEndedSlot(service, tasks.at(-1));
  const ready = tasks.filter(
    (task) => isRunning(task) && !failsReadyCheck(task) && getClosedPorts(service, task) === undefined,
  );
  const confirmed = ready.find(({ away }) => away === undefined);
  if (confirmed !== undefined) return { kind: "running", stableAt: getStableAt(confirmed, tasks, spec.UpdateConfig) };
  if (ready.length > 0) return { kind: "running", stableAt: 0, isOnDownNode: true };
  const closed = getClosedPorts(service, live);
  if (closed?.isOverdue === true) return toTaskFailure(live, describeClosedPorts(closed));
  const unready = isRunning(live) ? describeUnready(live) : undefined;
  if (unready !== undefined) return { kind: "starting", message: unready };
  const crash = findCrash(live, tasks);
  const message = live.status.error ?? (closed && describeClosedPorts(closed)) ?? crash?.error ?? "";
  return { kind: "starting", message, ...(crash && { crash }) };
}

/** A task that was rejected before its start time stays in its slot until that time. */
function findTaskAwaitingRetry(service: ConfiguredService, tasks: readonly Task[]): Task | undefined {
  const last = tasks.at(-1);
  return last?.desiredState === "ready" && exitedOnItsOwn(last) && alwaysRestarts(service) ? last : undefined;
}

/** The planner creates a replacement in the entry that records an exit, so such a task is not going to be restarted. */
function evaluateEndedSlot(service: ConfiguredService, last: Task | undefined): Health | undefined {
  if (last === undefined || !exitedOnItsOwn(last) || alwaysRestarts(service)) return undefined;
  return hasFailed(last) ? toTaskFailure(last, describeTaskFailure(last).cause) : { kind: "running", stableAt: 0 };
}

function toTaskFailure({ id, serviceName, slot, nodeId }: Task, error: string): Failed {
  return {
    kind: "failed",
    cause: "task",
    message: `task ${serviceName}.${slot || nodeId} failed: ${error}`,
    taskId: id,
  };
}

/** The restart counter works without a task history, but does not count exits with code 0. */
function findCrash({ restart, meta }: Task, tasks: readonly Task[]): Crash | undefined {
  const exits = tasks.filter((task) => exitedOnItsOwn(task) && task.status.isInterrupted !== true);
  const last = exits.at(-1);
  const failure = last && describeTaskFailure(last);
  const error = failure?.cause ?? restart?.error;
  if (error === undefined) return undefined;
  return {
    count: restart?.attempt ?? exits.length,
    at: last?.status.timestamp ?? meta.createdAt,
    error,
    isRejection: last?.status.state === "rejected",
    taskId: failure?.taskId,
  };
}
