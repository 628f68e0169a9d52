import type { Instant } from "../../base/clock.ts";
import { omit } from "../../base/collections.ts";
import type { Observation } from "../../model/cluster/observation.ts";
import { isAnonymousVolumeName } from "../../model/cluster/volume.ts";
import { checkNames } from "../../model/labels/checks.ts";
import { recordDown } from "../../model/node/flapping.ts";
import { getExhaustedDirectories } from "../../model/node/full-disk.ts";
import type { Node } from "../../model/node/node.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import type { NodeId } from "../../model/shared/id.ts";
import type { TaskReport } from "../../model/task/assignment.ts";
import { awaitsFirstPrimary, type CheckResult, type CheckStatus, passesPrimaryCheck } from "../../model/task/checks.ts";
import { withHostRecovery } from "../../model/task/host-recovery.ts";
import { redactEngineError, redactOutput } from "../../model/task/redact-output.ts";
import { isCommand } from "../../model/task/role.ts";
import { compareStates, isLive, isTerminal, type Task, type TaskStatus } from "../../model/task/task.ts";
import { getAnonymousVolumeName } from "../../model/volume/anonymous-name.ts";
import type { DataMount } from "../../model/volume/data-mount.ts";
import type { Draft } from "../store/draft.ts";
import type { Context } from "./context.ts";
import { observeStandalone } from "./network/standalone.ts";

/**
 * Applies a node's status report, or records that the node has stopped reporting. A node can report only on its own
 * tasks, and a task's state can only advance.
 */
export function observe(draft: Draft, observation: Observation, context: Context): void {
  const node = draft.node(observation.nodeId);
  if (node === undefined) return; // Ignore reports from a removed node. Its tasks are already orphaned.
  if (observation.kind === "nodeStatus") observeStatus(draft, node, observation, context.now);
  else if (observation.kind === "logDisk") observeLogDisk(draft, node, observation.fullDirectory);
  else if (observation.kind === "clockSkew") observeClock(draft, node, observation, context.now);
  else if (observation.kind === "logStall")
    draft.put("node", { ...node, isLogStalled: observation.isStalled, isRaftBlocked: observation.isBlocked });
  else for (const report of observation.reports) observeReport(draft, node.id, report, context.now);
}

function observeClock(draft: Draft, node: Node, { skew }: Observation & { kind: "clockSkew" }, now: Instant): void {
  const { clockSkew: before, ...rest } = node;
  draft.put("node", skew === undefined ? rest : { ...rest, clockSkew: { ...skew, since: before?.since ?? now } });
}

function observeLogDisk(draft: Draft, node: Node, fullLogDirectory: string | undefined): void {
  const { fullLogDirectory: before, ...rest } = node;
  if (before === fullLogDirectory) return;
  draft.put("node", fullLogDirectory === undefined ? rest : { ...rest, fullLogDirectory });
}

function observeStatus(draft: Draft, node: Node, observed: Observation & { kind: "nodeStatus" }, now: Instant): void {
  const { state, message, address = node.status.address, dataPathAddress = node.dataPathAddress } = observed;
  const description = observed.description ?? node.description;
  const downSince = node.status.state === "down" ? (node.status.downSince ?? now) : now;
  const next: Node = {
    ...(state === "down" ? recordDown(node, now) : node),
    status: { state, message, address, ...(state === "down" ? { downSince } : {}) },
    dataPathAddress,
    ...(description === undefined ? {} : { description }),
  };
  if (JSON.stringify(next) !== JSON.stringify(node)) draft.put("node", next);
  if (state === "ready") recordRejoin(draft, node.id, now);
}

function recordRejoin(draft: Draft, nodeId: NodeId, now: Instant): void {
  const cluster = draft.cluster();
  const all = cluster?.replacedManagers ?? [];
  const index = all.findIndex((manager) => manager.nodeId === nodeId && manager.rejoinedAt === undefined);
  const returned = all[index];
  if (cluster !== undefined && returned !== undefined)
    draft.put("cluster", { ...cluster, replacedManagers: all.with(index, { ...returned, rejoinedAt: now }) });
}

function isHostFault(draft: Draft, task: Task, { state, isInterrupted }: TaskReport): boolean {
  if (isTerminal(task)) return false;
  if (isInterrupted === true) return true;
  const node =
    task.nodeId !== undefined && (state === "failed" || state === "rejected") ? draft.node(task.nodeId) : undefined;
  return node !== undefined && getExhaustedDirectories(node).length > 0;
}

function observeReport(draft: Draft, nodeId: NodeId, received: TaskReport, now: Instant): void {
  const stored = draft.task(received.taskId);
  if (stored === undefined || stored.nodeId !== nodeId) return;
  const report = withoutExpiredGrace(draft, stored, redactChecks(draft, stored, redactError(received)));
  // The node confirms that an abandoned task has stopped. The task may be orphaned, so its state need not advance.
  const known = stored.isAbandoned === true && isTerminal({ status: report }) ? omit(stored, ["isAbandoned"]) : stored;
  const task = withKeptVolumes(isHostFault(draft, known, report) ? withHostRecovery(known, now) : known, report);
  if (task !== stored) draft.put("task", task);
  const { away, ...present } = task; // A report about the task shows that its node is reachable again, so clear the `away` flag.
  if (report.isInterrupted === true && report.state === "starting") observeInterruption(draft, task, report, now);
  else if (isForwardTransition(task, report)) {
    const status = withReportedDetails(buildStatus(task, report, now), report, now);
    // Keep the `away` flag on a task that exited while its node was down. The exit is then attributed to the node
    // failure rather than to the task.
    if (!isTerminal({ status })) draft.put("task", { ...present, status });
    else if (report.isInterrupted !== true) draft.put("task", { ...task, status });
    else draft.put("task", { ...task, away: away ?? now, status: { ...status, isInterrupted: true } });
  } else if (report.state === task.status.state) {
    const statusWithNames = withReportedDetails(endInterruption(getConfirmedStatus(task), report, now), report, now);
    const status = hasNewError(task, report)
      ? { ...statusWithNames, error: report.error }
      : endWait(statusWithNames, report);
    if (away !== undefined || status !== task.status) draft.put("task", { ...present, status });
  }
  const wasPrimary = away === undefined && passesPrimaryCheck(task);
  if (wasPrimary || report.checks?.primary?.isPassing === true) forgetLostPrimaries(draft, task);
  observeStandalone(draft, task, report);
}

/** A worker does not learn that another task has passed a new `primary` check, which shows that the check works. */
function withoutExpiredGrace(draft: Draft, task: Task, report: TaskReport): TaskReport {
  const primary = report.checks?.primary;
  if (primary?.keepsTraffic !== true) return report;
  const hasExpired = task.status.checks?.primary?.isPassing === false && !awaitsFirstPrimary(task);
  const isProven = [...draft.tasksOfService(task.serviceId)].some(
    (other) => other.id !== task.id && isLive(other) && passesPrimaryCheck(other),
  );
  return hasExpired || isProven
    ? { ...report, checks: { ...report.checks, primary: omit(primary, ["keepsTraffic"]) } }
    : report;
}

/** A task's error reaches read-only users, webhooks and the logs of pipelines. */
function redactError(report: TaskReport): TaskReport {
  return report.error === undefined ? report : { ...report, error: redactEngineError(report.error) };
}

/** The output of a check reaches read-only users and webhooks. */
function redactChecks(draft: Draft, task: Task, report: TaskReport): TaskReport {
  if (report.checks === undefined) return report;
  const entries = Object.entries(report.checks).map(([name, result]): [string, CheckResult] => [
    name,
    { ...result, output: redactOutput(draft, task, result.output) },
  ]);
  return { ...report, checks: Object.fromEntries(entries) };
}

/** A primary whose node was down has to pass again, so that it does not take precedence over its successor. */
function getConfirmedStatus(task: Task): TaskStatus {
  const { status, away } = task;
  if (away === undefined || status.checks === undefined || !passesPrimaryCheck(task)) return status;
  return { ...status, checks: omit(status.checks, ["primary"]) };
}

function withoutPrimaryGrace(status: TaskStatus): TaskStatus {
  const primary = status.checks?.primary;
  if (primary?.keepsTraffic !== true) return status;
  return { ...status, checks: { ...status.checks, primary: omit(primary, ["keepsTraffic"]) } };
}

/** Once another task has been the primary, no former primary must get the traffic back without passing again. */
function forgetLostPrimaries(draft: Draft, { serviceId, id }: Task): void {
  for (const other of [...draft.tasksOfService(serviceId)]) {
    const status = withoutPrimaryGrace(getConfirmedStatus(other));
    if (other.id !== id && status !== other.status) draft.put("task", { ...other, status });
  }
}

/**
 * An interrupted task keeps `away` until its container has started again, because the node must first learn whether
 * the task has been replaced.
 */
function observeInterruption(draft: Draft, task: Task, report: TaskReport, now: Instant): void {
  if (isTerminal(task)) return;
  const current = isForwardTransition(task, report) ? buildStatus(task, report, now) : task.status;
  // The node repeats this report after the boot, so the time for which it was off does not count as a slow start.
  const timestamp = report.isStarted === true ? current.timestamp : now;
  const status = withReportedDetails({ ...current, timestamp, isInterrupted: true }, report, now);
  const next = { ...(report.isStarted === true ? omit(task, ["away"]) : task), status };
  if (!isSame(next, task)) draft.put("task", next);
}

/** Returns the same status object if the task was not interrupted. */
function endInterruption(status: TaskStatus, { pid }: TaskReport, now: Instant): TaskStatus {
  if (status.isInterrupted !== true || isTerminal({ status })) return status;
  return { ...omit(status, ["isInterrupted"]), timestamp: now, ...(pid !== undefined && { pid }) };
}

/** A starting task has an error while it waits for another container to release its data. */
function endWait(status: TaskStatus, { state, error }: TaskReport): TaskStatus {
  return state === "starting" && error === undefined && status.error !== undefined ? omit(status, ["error"]) : status;
}

/** Whether the report contains a new error for a task that waits, or that the worker cannot stop. */
function hasNewError(task: Task, report: TaskReport): report is TaskReport & { readonly error: string } {
  return !isTerminal(task) && report.error !== undefined && report.error !== task.status.error;
}

/**
 * Whether the report advances the task's state. Workers may report only the states from `accepted` to `rejected`. All
 * other states are set by managers.
 */
function isForwardTransition(task: Task, { state }: TaskReport): boolean {
  if (compareStates(state, "accepted") < 0 || compareStates(state, "rejected") > 0) return false;
  return compareStates(state, task.status.state) > 0;
}

/** A node cannot claim the volumes of other services, because it can report only its own kind of names. */
function withKeptVolumes(task: Task, { keptVolumes = [] }: TaskReport): Task {
  const reported = keptVolumes
    .filter(({ name, target }) => isAnonymousVolumeName(name) || name === getAnonymousVolumeName(task, target))
    .map(({ name, target }): DataMount => ({ kind: "anonymous", name, target }));
  const isKnown = ({ name }: DataMount): boolean =>
    task.anonymousVolumes?.some((known) => known.name === name) === true;
  return reported.every(isKnown) ? task : { ...task, anonymousVolumes: reported };
}

/**
 * Builds the task's new status. It uses the leader's clock instead of the worker's, because delays and time windows
 * must all be computed from the same clock.
 */
function buildStatus(task: Task, report: TaskReport, now: Instant): TaskStatus {
  const { state, message, error, containerId, pid, exitCode, hostPorts = [] } = report;
  const kept = omit(task.status, ["error", "isInterrupted"]);
  // Accept at most one host port for each port in the task's spec, so that a node cannot inflate the stored task.
  const boundPorts = hostPorts.slice(0, task.ports.length);
  return {
    ...kept,
    state,
    timestamp: now,
    message,
    ...(error === undefined ? {} : { error }),
    ...(containerId === undefined ? {} : { containerId }),
    ...(pid === undefined ? {} : { pid }),
    ...(exitCode === undefined ? {} : { exitCode }),
    ...(boundPorts.length === 0 ? {} : { hostPorts: boundPorts }),
    ...(state === "running" || isUnreportedReleaseRun(task, report) ? { runningAt: now } : {}),
    ...(state === "running" && report.isMonitored === true && { isMonitored: true }),
  };
}

/**
 * Whether this report is the first sign that a release command has run. A command can exit so quickly that it is never
 * reported as running. The run must still be recorded, so that the replicas are scheduled on the node where the command
 * wrote to the volumes.
 */
function isUnreportedReleaseRun({ role, status }: Task, { state }: TaskReport): boolean {
  return isCommand({ role }) && status.runningAt === undefined && (state === "complete" || state === "failed");
}

function withReportedDetails(status: TaskStatus, report: TaskReport, now: Instant): TaskStatus {
  const named = withReportedNames(endMonitoring(status, report), report);
  return withChecks(withClosedPorts(withPullStatus(named, report), report), report, now);
}

/** Returns the same status object if nothing changed. */
function endMonitoring(status: TaskStatus, { state, isMonitored }: TaskReport): TaskStatus {
  const isConfirmed = status.isMonitored === true && state === "running" && isMonitored !== true;
  return isConfirmed ? omit(status, ["isMonitored"]) : status;
}

/** Returns the same status object if nothing changed. */
function withChecks(status: TaskStatus, report: TaskReport, now: Instant): TaskStatus {
  const { checks: previous, ...rest } = status;
  const results = report.state === "running" ? report.checks : undefined;
  const entries = checkNames.flatMap((name): [string, CheckStatus][] => {
    const [result, before] = [results?.[name], previous?.[name]];
    if (result === undefined) return [];
    return [[name, { ...result, since: before?.isPassing === result.isPassing ? before.since : now }]];
  });
  const checks = Object.fromEntries(entries);
  if (isSame(checks, previous)) return status;
  return entries.length === 0 ? rest : { ...rest, checks };
}

/** Returns the same status object if nothing changed. */
function withClosedPorts(status: TaskStatus, report: TaskReport): TaskStatus {
  const { closedPorts: previous, ...rest } = status;
  const closedPorts = isTerminal({ status }) ? undefined : report.closedPorts;
  if (isSame(closedPorts, previous)) return status;
  return closedPorts === undefined ? rest : { ...rest, closedPorts };
}

/**
 * Copies the image pull's progress message and warning from the report into the status. Both can change while the task
 * state stays the same. Returns the same status object if nothing changed, so that a repeated report causes no write.
 */
function withPullStatus(status: TaskStatus, report: TaskReport): TaskStatus {
  const { imageWarning: previousWarning, ...rest } = status;
  const { imageWarning } = report;
  const message = compareStates(status.state, "running") < 0 ? report.message : status.message;
  if (message === status.message && imageWarning === previousWarning) return status;
  return { ...rest, message, ...(imageWarning !== undefined && { imageWarning }) };
}

/**
 * Copies the DNS-related fields from the report into the status. These fields can change while the task state stays the
 * same. Returns the same status object if nothing changed.
 */
function withReportedNames(status: TaskStatus, report: TaskReport): TaskStatus {
  const { hostname: _hostname, containerName: _name, isStarted: _started, ...rest } = status;
  const { hostname, containerName, isStarted, containerId } = report;
  const next: TaskStatus = isTerminal({ status })
    ? rest
    : {
        ...rest,
        ...(containerId !== undefined && { containerId }),
        ...(hostname !== undefined && { hostname }),
        ...(containerName !== undefined && { containerName }),
        ...(isStarted === true && (status.state === "starting" || status.isInterrupted) && { isStarted }),
      };
  return fields.every((field) => next[field] === status[field]) ? status : next;
}

const fields = ["containerId", "hostname", "containerName", "isStarted"] as const;
