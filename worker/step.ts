import { assertPresent } from "../base/assert.ts";
import { type MonotonicTime, never } from "../base/clock.ts";
import { omit } from "../base/collections.ts";
import { isAnonymousVolumeName } from "../model/cluster/volume.ts";
import { getStopGraceMs } from "../model/service/data-priority.ts";
import { isMember } from "../model/service/members.ts";
import { writesFiles } from "../model/service/mount-kind.ts";
import { isSame } from "../model/service/spec-equality.ts";
import { times } from "../model/shared/limit.ts";
import { unhealthyError } from "../model/shared/unhealthy.ts";
import type { TaskItem, TaskReport } from "../model/task/assignment.ts";
import type { CheckResults } from "../model/task/checks.ts";
import { drainTimeoutMs, proxyDrainTimeoutMs } from "../model/task/drain.ts";
import { describeOutOfMemory } from "../model/task/out-of-memory.ts";
import { type TaskState, taskStates } from "../model/task/task.ts";
import { type AwaitedPorts, getAwaitedPorts } from "./awaited-ports.ts";
import { awaitsFirstProbe, getCheckResults } from "./checks.ts";
import type { ContainerStatus } from "./container.ts";
import { getFullDiskDelay, withoutBlocker } from "./full-disk-restart.ts";
import {
  getMonitorEnd,
  getProbePorts,
  getProbeTime,
  getRecheckFailure,
  getRecheckTime,
  type HealthProbe,
} from "./health-probe.ts";
import { decideResume, hasJustResumed, interruptedError } from "./interruption.ts";
import { decideRestart, type LocalReport, leaderlessGraceMs } from "./local-restart.ts";
import { listKeptVolumes, listUntrackedData } from "./replica-data.ts";
import { findReportedNames, hasUnreportedNames } from "./reported-names.ts";
import { getRouteReadiness, listCheckedPorts, type PortCheck, type RouteReadiness } from "./route-readiness.ts";

/** The worker's complete state for one task. */
export interface TaskContext {
  /** The task as last assigned. Absent for a container whose task is unknown. */
  readonly item?: TaskItem;
  /** True if the task is no longer assigned to this node. Its container must then be removed. */
  readonly isUnassigned: boolean;
  /** The last report about the task, if there is one. */
  readonly report?: LocalReport;
  /** The time when this process created the last report, or loaded it from disk after a restart. */
  readonly reportedAt: MonotonicTime;
  /** The task's container, if there is one. */
  readonly container?: ContainerStatus;
  /** Whether this process has verified that the container is created and connected to all its networks. */
  readonly containerReady: boolean;
  /** Whether the image was present on this host when last checked. */
  readonly imageReady: boolean;
  /** True once the container listens on its ports, or waiting for the ports has timed out. */
  readonly listens?: boolean;
  /** The time when this process first knew that the container had started and passed its health check. */
  readonly startedAt?: MonotonicTime;
  /** When this worker started the container again after an interruption. */
  readonly resumedAt?: MonotonicTime;
  readonly portCheck?: PortCheck;
  /** The results of the `ready` and `primary` checks that this process has found for the running container. */
  readonly checkResults?: CheckResults;
  /**
   * True if a volume's options are changing, and the container must wait for the previous task to release that volume.
   */
  readonly awaitsVolume?: boolean;
  /** The names from `listUntrackedData` that this process has passed to the volume store. */
  readonly trackedData?: readonly string[];
  readonly path: DataPlaneStatus;
  readonly stop?: StopProgress;
  /** True if the host or the engine has stopped the container, until the task resumes. */
  readonly wasInterrupted?: boolean;
  /** True if a reboot has deleted the secret files of an interrupted task, and the node has the secrets. */
  readonly canRestoreFiles?: boolean;
  /** True if the task has terminated, and its secret files still have their content. */
  readonly hasSecretFiles?: boolean;
  readonly healthProbe?: HealthProbe;
  /** The start of the monitor period and of the rechecks. Absent for a task that was already running when skeind started. */
  readonly runningAt?: MonotonicTime;
  /** True if the node has a leader, and has received the assignments of the current session. */
  readonly hasLeader?: boolean;
  /** Set while a disk is full. `isOnlyNode` is true if the cluster has no other node. */
  readonly fullDisk?: { readonly isOnlyNode: boolean } | undefined;
  /** The time since which the node has been searching for a leader. */
  readonly leaderlessSince?: MonotonicTime | undefined;
}

/** Whether the data plane has applied this task's latest assignment. */
export interface DataPlaneStatus {
  readonly ready: boolean;
  readonly since: MonotonicTime;
  /** The reason why the data plane is not ready. */
  readonly error?: string;
}

export interface StopProgress {
  readonly because: "wanted" | "unhealthy";
  /**
   * The error to report for the task. Set only if the container is unhealthy for a reason other than a failed health
   * check.
   */
  readonly cause?: string;
  readonly since: MonotonicTime;
  /** The time at which to send the stop signal. By that time, no load balancer sends traffic to the container. */
  readonly signalAt?: MonotonicTime;
  readonly signaledAt?: MonotonicTime;
  /** See `SignalEvidence`. */
  readonly lackedHandler?: boolean;
  /** Known once a container with the longer default grace period has outlasted Docker's. */
  readonly ignoresSignal?: boolean;
  readonly killedAt?: MonotonicTime;
  /**
   * The time by which the container should have exited. Normally this is the time when SIGKILL was sent. If the engine
   * rejected the stop signal, the end of the grace period is used instead.
   */
  readonly overdueSince?: MonotonicTime;
}

/** A report without a timestamp. The executor adds the timestamp. */
export type NewReport = Omit<LocalReport, "timestamp">;

/** The next action for a task. */
export type Step =
  | { readonly do: "report"; readonly report: NewReport }
  | { readonly do: "note"; readonly stop: StopProgress }
  | { readonly do: "pull" | "create" | "start" | "remove" | "forget" }
  /** Resume a terminated task, and start its container unless an operator has already started it. */
  | { readonly do: "restart" }
  /** Start the container of an interrupted task again. */
  | { readonly do: "resume" }
  /** Restore what the container of an interrupted task needs, so that an operator can start it. */
  | { readonly do: "restoreFiles" }
  /** Erase the secret files of a task that never runs again. */
  | { readonly do: "eraseSecrets" }
  /** Make the node report and keep the data with these names. */
  | { readonly do: "track"; readonly names: readonly string[] }
  /** Run the container's health check once, unless the container does not listen on `ports` yet. */
  | { readonly do: "probe"; readonly ports: AwaitedPorts | undefined }
  /** Wait until the container listens on these ports, up to a timeout. */
  | { readonly do: "listen"; readonly ports: AwaitedPorts }
  /** Check once whether these ports of HTTP routes accept connections. */
  | { readonly do: "check"; readonly ports: readonly number[] }
  | { readonly do: "signal"; readonly signal: string; readonly stop: StopProgress }
  /** Find out whether the container ignores the stop signal that it was sent. */
  | { readonly do: "inspectSignal"; readonly stop: StopProgress }
  /** Do nothing until that time, or until the task's state changes. */
  | { readonly do: "wait"; readonly until: MonotonicTime; readonly restartRefusal?: string };

/** If the data plane has been broken for this long, the node rejects its tasks, so that other nodes can run them. */
export const dataPlaneTimeoutMs = 20_000;
/**
 * How long a stopping task waits for the data plane. The wait is limited so that a broken data plane cannot prevent the
 * task from stopping.
 */
const dataPlaneStopWaitMs = 3_000;
/**
 * How long a stopping task waits for the leader to confirm that traffic has been drained (by clearing `isDraining`).
 * The leader's own drain timeout is shorter, so this timeout matters only when there is no leader.
 */
export const drainWaitMs = drainTimeoutMs + 1_000;
const proxyDrainWaitMs = proxyDrainTimeoutMs + 1_000;
const killRetryMs = 10_000;
/** How long to wait for a standalone container to be created after its address was assigned. */
const standaloneCreateTimeoutMs = 30_000;
const idle: Step = { do: "wait", until: never };

/**
 * Decides the next action for a task. This is a pure function of the task's state, so a restarted worker resumes where
 * it left off.
 */
export function getNextStep(context: TaskContext, now: MonotonicTime): Step {
  if (context.item?.spec.Runtime === "attachment") return stepStandalone(context, context.item, now);
  if (context.isUnassigned || context.item === undefined) return stepRemove(context, now);
  const { desiredState } = context.item;
  const state = getReportedState(context);
  if (taskStates[state] > taskStates.running) return stepTerminated(context, context.item, now);
  if (desiredState === "shutdown" || desiredState === "remove") return stepShutdown(context, now);
  if (context.report?.awaitsResume === true) return stepInterrupted(context, context.item, now);
  if (isInterrupted(context, state))
    return { do: "report", report: { ...buildRestartReport(context), isInterrupted: true, awaitsResume: true } };
  switch (state) {
    case "accepted":
      return reportStatus(context, { state: "preparing", message: "preparing" });
    case "preparing":
      return stepPreparing(context, now);
    case "ready":
      if (context.container === undefined && hadContainer(context)) return reportMissingContainer(context);
      return desiredState === "ready" ? idle : reportStatus(context, starting);
    case "starting":
      return stepStarting(context, context.item, now);
    case "running":
      return stepRunning(context, context.item, now);
    default:
      return reportStatus(context, { state: "accepted", message: "accepted" });
  }
}

/**
 * Handles a standalone container once its address has been assigned. The worker only reports whether the container
 * exists and is running.
 */
function stepStandalone(context: TaskContext, { desiredState }: TaskItem, now: MonotonicTime): Step {
  if (context.isUnassigned) return { do: "forget" };
  const state = getReportedState(context);
  if (taskStates[state] > taskStates.running) return idle;
  if (desiredState === "shutdown" || desiredState === "remove")
    return reportStatus(context, { state: "shutdown", message: "shutdown" });
  const { report, reportedAt, container } = context;
  if (state !== "running" && !context.path.ready) return waitForDataPlane(context, now);
  const hasChanged = state !== "running" || (container !== undefined && container.id !== report?.containerId);
  const isStopped = !isContainerRunning(context);
  if (hasChanged || hasUnreportedNames(context) || (container !== undefined && isStopped !== report?.isStopped))
    return reportStatus(context, { state: "running", message: "attached", isStopped });
  if (container !== undefined) return idle;
  const until = report?.containerId === undefined ? reportedAt + standaloneCreateTimeoutMs : now;
  return now < until ? { do: "wait", until } : reportStatus(context, { state: "complete", message: "detached" });
}

/** Returns the report for a task that cannot continue: "rejected" if it never started, and otherwise "failed". */
export function buildFailureReport(context: TaskContext, error: string): NewReport {
  const state = taskStates[getReportedState(context)] < taskStates.starting ? "rejected" : "failed";
  return buildReport(context, { state, message: context.report?.message ?? "", error });
}

/** Returns the report for an interrupted task that does not resume. The leader replaces it without using an attempt. */
export function buildInterruptionReport(context: TaskContext, cause?: string): NewReport {
  if (context.report?.exitDelayMs !== undefined)
    return buildFailureReport(context, `the container exited on a full disk${cause === undefined ? "" : `: ${cause}`}`);
  const report = buildFailureReport(context, cause === undefined ? interruptedError : `${interruptedError}: ${cause}`);
  return context.item?.spec.RestartPolicy?.Condition === "none" ? report : { ...report, isInterrupted: true };
}

/** Returns the report with which a terminated or interrupted task starts again. */
export function buildRestartReport(context: TaskContext): NewReport {
  const { exitCode: _, ...report } = buildReport(context, starting);
  return report;
}

/**
 * The leader replaces a terminated task, so its container is stopped if a user starts it. Without a leader, the task
 * resumes in place. It keeps its addresses, so the rules of the other nodes stay valid.
 */
function stepTerminated(context: TaskContext, item: TaskItem, now: MonotonicTime): Step {
  const { leaderlessSince, report, reportedAt, container, path } = context;
  const isFinal = item.localRestart === undefined || item.desiredState === "shutdown" || item.desiredState === "remove";
  if (isFinal && context.hasSecretFiles === true && !isContainerRunning(context)) return { do: "eraseSecrets" };
  if (leaderlessSince === undefined || item.localRestart === undefined || report === undefined)
    return isContainerRunning(context) ? stepStop(context, now, "wanted") : idle;
  if (isContainerRunning(context)) return { do: "restart" };
  if (now < leaderlessSince + leaderlessGraceMs) return { do: "wait", until: leaderlessSince + leaderlessGraceMs };
  const decision = container === undefined ? { reason: "the container does not exist" } : decideRestart(item, report);
  if ("reason" in decision) return { do: "wait", until: never, restartRefusal: decision.reason };
  if (now < reportedAt + decision.delayMs) return { do: "wait", until: reportedAt + decision.delayMs };
  return path.ready ? { do: "restart" } : idle;
}

function isInterrupted({ container, wasInterrupted, stop }: TaskContext, state: TaskState): boolean {
  // A power failure can lose the engine's record of the start.
  if (state === "running" && container?.state === "created") return true;
  const hasStarted = state === "starting" || state === "running";
  return hasStarted && container?.state === "exited" && wasInterrupted === true && stop === undefined;
}

function stepInterrupted(context: TaskContext, item: TaskItem, now: MonotonicTime): Step {
  const { container, hasLeader, leaderlessSince = never, path } = context;
  if (container === undefined)
    return { do: "report", report: buildInterruptionReport(context, "the container no longer exists") };
  if (container.state === "running") return { do: "report", report: buildRestartReport(context) };
  const dueAt = context.reportedAt + (context.report?.exitDelayMs ?? 0);
  if (now < dueAt) return { do: "wait", until: dueAt };
  const graceEnd = leaderlessSince + leaderlessGraceMs;
  // A single server has no leader while its Raft log is full, and no other node can have taken over.
  const terms = context.fullDisk?.isOnlyNode === true ? withoutBlocker(item) : item;
  const decision = decideResume(terms, hasLeader === true ? "present" : now < graceEnd ? "pending" : "absent");
  if ("restartRefusal" in decision && context.canRestoreFiles === true && path.ready) return { do: "restoreFiles" };
  if (decision.do === "wait") return { ...decision, until: now < graceEnd ? graceEnd : never };
  if (decision.do === "fail") return { do: "report", report: buildInterruptionReport(context) };
  return path.ready ? { do: "resume" } : waitForDataPlane(context, now);
}

function stepPreparing(context: TaskContext, now: MonotonicTime): Step {
  const { container } = context;
  // An existing container may be missing some networks, if an earlier worker process was interrupted while creating it.
  if (container !== undefined && (context.containerReady || container.state !== "created")) {
    // The "ready" state is reported only if it is the task's desired state. Otherwise the task goes straight to
    // "starting".
    const shouldStayReady = context.item?.desiredState === "ready";
    return reportStatus(context, shouldStayReady ? { state: "ready", message: "prepared" } : starting);
  }
  if (context.imageReady && context.awaitsVolume === true && context.item?.desiredState === "ready")
    return reportStatus(context, {
      state: "ready",
      message: "prepared, waiting for the previous task to release a volume",
    });
  return stepCreate(context, now);
}

function stepCreate(context: TaskContext, now: MonotonicTime): Step {
  if (!context.imageReady) return { do: "pull" };
  return context.path.ready ? { do: "create" } : waitForDataPlane(context, now);
}

function stepStarting(context: TaskContext, item: TaskItem, now: MonotonicTime): Step {
  const { container } = context;
  // Run the create step in two cases. A task that waited for a volume has no container yet. And if the container
  // already exists, it may not be connected to all its networks.
  if (!hadContainer(context) && !context.containerReady && (container?.state ?? "created") === "created")
    return stepCreate(context, now);
  if (container === undefined) return reportMissingContainer(context);
  if (container.state === "created") return context.path.ready ? { do: "start" } : waitForDataPlane(context, now);
  if (container.state === "exited") return reportExit(context, container, now);
  if (container.health === "unhealthy" || context.stop !== undefined) return stepStop(context, now, "unhealthy");
  if (container.health === "starting" && context.healthProbe?.hasPassed !== true) {
    if (hasUnreportedVolumes(context))
      return reportStatus(context, { ...starting, ...(context.report?.isStarted && { isStarted: true }) });
    if (awaitsNames(context, item)) return reportStatus(context, { ...starting, isStarted: true });
    const until = getProbeTime(context.reportedAt, context.healthProbe);
    if (now < until) return { do: "wait", until };
    // A resumed container has already initialized its data.
    return { do: "probe", ports: context.report?.isInterrupted ? undefined : getProbePorts(item, container) };
  }
  // A task receives traffic once it is reported as running. The port of a route is known to be required, so the task
  // waits for that port without a time limit, and even if its health check has passed.
  const routes = getRouteReadiness(context, item);
  if (routes === undefined) return { do: "check", ports: listCheckedPorts(item) };
  const { isBlocked, closedPorts } = routes;
  if (isBlocked) {
    const isReported = context.report?.isStarted === true && isSame(context.report.closedPorts, closedPorts);
    return isReported
      ? awaitNextCheck(item, routes, now)
      : reportStatus(context, { ...starting, isStarted: true, ...(closedPorts && { closedPorts }) });
  }
  // Wait for the other ports only if the container has no health check, which is a better readiness signal.
  const ports = getAwaitedPorts(item, container);
  if (container.health === "none" && ports !== undefined && context.listens !== true) {
    // Report that the container has started before waiting for its ports, so that its DNS records are published.
    // Clustered applications resolve their own name and their peers' names before they start listening.
    return context.report?.isStarted === true
      ? { do: "listen", ports }
      : reportStatus(context, { ...starting, isStarted: true });
  }
  if (awaitsFirstProbe(context))
    return awaitsNames(context, item) ? reportStatus(context, { ...starting, isStarted: true }) : idle;
  return reportStatus(context, { state: "running", message: "started", ...(closedPorts && { closedPorts }) });
}

/** Members must find each other before they can become healthy, so their DNS records need an early report. */
function awaitsNames({ report }: TaskContext, { spec }: TaskItem): boolean {
  return isMember(spec) && report?.isStarted !== true;
}

function stepRunning(context: TaskContext, item: TaskItem, now: MonotonicTime): Step {
  const { container } = context;
  if (container === undefined) return reportMissingContainer(context);
  if (container.state !== "running") return resumeOnFullDisk(context, item, now) ?? reportExit(context, container, now);
  if (context.report !== undefined && !isSame(context.report.checks, getReportedChecks(context))) {
    const { closedPorts } = context.report;
    return reportStatus(context, { state: "running", message: "started", ...(closedPorts && { closedPorts }) });
  }
  // Once the worker has begun to stop the container, it continues even if the container becomes healthy again.
  const isUnhealthy = container.health === "unhealthy" || context.stop !== undefined;
  if (isUnhealthy) return stepStop(context, now, "unhealthy");
  const names = listUntrackedData(context);
  if (names.length > 0) return { do: "track", names };
  // A label change can give a running task a new route port.
  const routes = getRouteReadiness(context, item);
  if (routes === undefined) return { do: "check", ports: listCheckedPorts(item) };
  const { closedPorts } = routes;
  if (hasUnreportedNames(context) || hasUnreportedVolumes(context) || !isSame(context.report?.closedPorts, closedPorts))
    return reportStatus(context, { state: "running", message: "started", ...(closedPorts && { closedPorts }) });
  const recheckAt = getRecheckTime(context);
  if (now >= recheckAt) return { do: "probe", ports: undefined };
  // No check is in progress at this point, so a check that hangs delays the confirmation.
  const confirmAt = context.report?.isMonitored === true ? getMonitorEnd(context) : never;
  if (now >= confirmAt) {
    const report = buildReport(context, { state: "running", message: "started", ...(closedPorts && { closedPorts }) });
    return { do: "report", report: omit(report, ["isMonitored"]) };
  }
  const next = awaitNextCheck(item, routes, now);
  return next.do === "wait" ? { ...next, until: Math.min(next.until, recheckAt, confirmAt) } : next;
}

function getReportedChecks(context: TaskContext): CheckResults | undefined {
  const results = getCheckResults(context);
  const ready = results?.ready?.isPassing === false ? undefined : getRecheckFailure(context);
  return ready === undefined ? results : { ...results, ready };
}

function hasUnreportedVolumes(context: TaskContext): boolean {
  return !isSame(listKeptVolumes(context), context.report?.keptVolumes);
}

function resumeOnFullDisk(context: TaskContext, item: TaskItem, now: MonotonicTime): Step | undefined {
  const { fullDisk, report, container, stop, startedAt = now } = context;
  if (fullDisk === undefined || report === undefined || stop !== undefined) return undefined;
  const state = container?.exitCode === 0 ? "complete" : "failed";
  const exitDelayMs = getFullDiskDelay(item, { ...report, state }, now - startedAt);
  if (exitDelayMs === undefined) return undefined;
  return {
    do: "report",
    report: { ...buildRestartReport(context), isInterrupted: true, awaitsResume: true, exitDelayMs },
  };
}

function awaitNextCheck(item: TaskItem, { checkAt = never }: RouteReadiness, now: MonotonicTime): Step {
  return now < checkAt ? { do: "wait", until: checkAt } : { do: "check", ports: listCheckedPorts(item) };
}

function stepShutdown(context: TaskContext, now: MonotonicTime): Step {
  if (isContainerRunning(context)) return stepStop(context, now, "wanted");
  const wasKilled = context.stop?.killedAt !== undefined && context.container?.exitCode !== 0 && hasData(context);
  const seconds = getGraceMs(context) / 1_000;
  const error =
    context.stop?.ignoresSignal === true
      ? `killed after ${seconds}s because it has no handler for the stop signal: set "init: true"`
      : `killed because it did not stop within ${seconds}s: raise stop_grace_period, or set "init: true" if it ignores the stop signal`;
  return reportStatus(context, { state: "shutdown", message: "shutdown", ...(wasKilled && { error }) });
}

function stepRemove(context: TaskContext, now: MonotonicTime): Step {
  if (context.container === undefined) return { do: "forget" };
  return isContainerRunning(context) ? stepStop(context, now, "wanted") : { do: "remove" };
}

/**
 * Stops a container in three steps: removes it from the load balancers, sends its stop signal, and sends SIGKILL after
 * the grace period.
 */
function stepStop(context: TaskContext, now: MonotonicTime, because: StopProgress["because"]): Step {
  const { stop, container } = context;
  if (stop === undefined) return { do: "note", stop: { because, since: now } };
  if (stop.signalAt === undefined) return stepDrain(context, stop, now);
  if (now < stop.signalAt) return { do: "wait", until: stop.signalAt };
  if (isUnkillable(context, stop, now))
    return reportStatus(context, { state: "running", message: "started", error: unkillableError });
  if (stop.signaledAt === undefined) {
    const { overdueSince: _, ...others } = stop;
    return { do: "signal", signal: container?.stopSignal ?? "SIGTERM", stop: { ...others, signaledAt: now } };
  }
  const hasLongDefault = context.item?.spec.ContainerSpec.StopGracePeriod === undefined && hasData(context);
  if (hasLongDefault && stop.ignoresSignal === undefined) {
    const until = stop.signaledAt + times.stopGraceMs;
    return now < until ? { do: "wait", until } : { do: "inspectSignal", stop };
  }
  const killAt = stop.killedAt === undefined ? stop.signaledAt + getGraceMs(context) : stop.killedAt + killRetryMs;
  if (now < killAt) return { do: "wait", until: killAt };
  return { do: "signal", signal: "SIGKILL", stop: { ...stop, killedAt: now, overdueSince: stop.overdueSince ?? now } };
}

/**
 * Waits until no load balancer uses the container. Then schedules the stop signal with a delay, so that requests in
 * flight can finish.
 */
function stepDrain(context: TaskContext, stop: StopProgress, now: MonotonicTime): Step {
  const isServingTraffic = stop.because === "wanted" && getReportedState(context) === "running";
  const isStillInLoadBalancer = isServingTraffic && !context.isUnassigned && context.item?.isDraining === true;
  const leaderWaitMs = context.item?.isProxyDraining === true ? proxyDrainWaitMs : drainWaitMs;
  const deadline = stop.since + (isStillInLoadBalancer ? leaderWaitMs : dataPlaneStopWaitMs);
  if ((isStillInLoadBalancer || !context.path.ready) && now < deadline) return { do: "wait", until: deadline };
  return { do: "note", stop: { ...stop, signalAt: now + (isServingTraffic ? times.drainMs : 0) } };
}

/** Returns the updated stop progress after the engine failed to deliver a signal to the container. */
export function getStopProgressAfterFailedSignal(
  context: TaskContext,
  stop: StopProgress,
  now: MonotonicTime,
): StopProgress {
  const graceLeftMs = stop.signaledAt === undefined ? getGraceMs(context) : 0;
  return { ...stop, overdueSince: stop.overdueSince ?? now + graceLeftMs };
}

/** Returns true if the container should be reported as unkillable. The managers then stop waiting for it to exit. */
function isUnkillable(
  { isUnassigned, item, report }: TaskContext,
  { overdueSince }: StopProgress,
  now: MonotonicTime,
): boolean {
  if (isUnassigned || item === undefined || overdueSince === undefined || now < overdueSince + times.unkillableMs)
    return false;
  return report === undefined || (taskStates[report.state] <= taskStates.running && report.error === undefined);
}

function waitForDataPlane(context: TaskContext, now: MonotonicTime): Step {
  const { error, since } = context.path;
  if (error === undefined) return idle;
  if (now < since + dataPlaneTimeoutMs) return { do: "wait", until: since + dataPlaneTimeoutMs };
  return { do: "report", report: buildFailureReport(context, `the data plane on this node is not ready: ${error}`) };
}

function reportExit(context: TaskContext, container: ContainerStatus, now: MonotonicTime): Step {
  if (context.stop === undefined && hasJustResumed(context.resumedAt, now)) {
    const cause = `it exited with code ${container.exitCode} when it was started again`;
    return { do: "report", report: buildInterruptionReport(context, cause) };
  }
  const cause = getExitCause(context, container);
  if (container.exitCode === 0 && cause === "")
    return reportStatus(context, { state: "complete", message: "finished" });
  const exit = `task: non-zero exit (${container.exitCode})`;
  const error = container.exitCode === 0 ? cause : cause === "" ? exit : `${exit}: ${cause}`;
  // Use the message "started" for a container without a health check, even if the container exited before it was
  // reported as running.
  const message = container.health === "none" ? "started" : (context.report?.message ?? "");
  return reportStatus(context, { state: "failed", message, error });
}

function getExitCause(context: TaskContext, container: ContainerStatus): string {
  if (context.stop?.because === "unhealthy") return context.stop.cause ?? unhealthyError;
  // The engine sets `outOfMemory` if any process in the container was OOM-killed. Ignore the flag if the exit code is
  // 0, because the container then recovered.
  return container.outOfMemory && container.exitCode !== 0 ? describeOutOfMemory(context.item?.spec) : container.error;
}

function reportMissingContainer(context: TaskContext): Step {
  const error = `No such container: ${context.report?.containerId ?? "it was removed outside of Skein"}`;
  return { do: "report", report: buildFailureReport(context, error) };
}

/**
 * Returns true if a container has ever been reported for the task. Every prepared task has had a container, except a
 * task that is waiting for a volume.
 */
function hadContainer({ report }: TaskContext): boolean {
  return report?.containerId !== undefined;
}

function isContainerRunning(context: TaskContext): boolean {
  return context.container?.state === "running";
}

function getReportedState(context: TaskContext): TaskState {
  return context.report?.state ?? "assigned";
}

function getGraceMs(context: TaskContext): number {
  if (context.stop?.ignoresSignal === true) return times.stopGraceMs;
  return getStopGraceMs(context.item?.spec.ContainerSpec ?? { Image: "" }, hasData(context));
}

/** The container's mounts include the volumes that its image declares. */
function hasData({ item, container }: TaskContext): boolean {
  const hasAnonymousVolume = container?.mounts?.some(({ volume = "" }) => isAnonymousVolumeName(volume)) === true;
  return hasAnonymousVolume || (item !== undefined && writesFiles(item.spec));
}

type StatusUpdate = Pick<TaskReport, "state" | "message" | "error" | "isStarted" | "isStopped" | "closedPorts">;

/** The error reported for a task whose container cannot be stopped. */
export const unkillableError = "failed to stop the container: it is still running long after SIGKILL was sent";

/** The status that is reported when the task is allowed to start. */
const starting: StatusUpdate = { state: "starting", message: "starting" };

function reportStatus(context: TaskContext, update: StatusUpdate): Step {
  return { do: "report", report: buildReport(context, update) };
}

function buildReport(context: TaskContext, update: StatusUpdate): NewReport {
  const { item, container, report } = context;
  const hostPorts = item?.ports.filter((port) => port.PublishMode === "host") ?? [];
  const containerId = container?.id ?? report?.containerId;
  const checks = update.state === "running" ? getReportedChecks(context) : undefined;
  const keptVolumes = listKeptVolumes(context);
  const isMonitored = report?.state === "running" ? report.isMonitored === true : (item?.monitorMs ?? 0) > 0;
  return {
    taskId: assertPresent(item, "the assignment of a reported task").id,
    ...update,
    ...(checks && { checks }),
    ...(update.state === "running" && isMonitored && { isMonitored }),
    ...(report?.imageWarning !== undefined && { imageWarning: report.imageWarning }),
    ...(report?.restartedAt !== undefined && { restartedAt: report.restartedAt }),
    ...(report?.isInterrupted && report.state === "starting" && update.state === "starting" && { isInterrupted: true }),
    ...(containerId !== undefined && { containerId }),
    ...(container?.state === "running" && { pid: container.pid }),
    // After a failed start, the container stays in the "created" state and has an exit code. For example, the code is
    // 127 if the command is missing.
    ...(container !== undefined &&
      (container.state === "exited" || container.exitCode !== 0) && { exitCode: container.exitCode }),
    ...(hostPorts.length > 0 && { hostPorts }),
    ...(keptVolumes && { keptVolumes }),
    ...findReportedNames(context),
  };
}
