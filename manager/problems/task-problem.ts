import type { Instant } from "../../base/clock.ts";
import type { Problem } from "../../model/api/live.ts";
import type { View } from "../../model/cluster/view.ts";
import { getClosedPorts } from "../../model/http/route-ports.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import { isStopped } from "../../model/labels/stopped.ts";
import { getNodeArgument } from "../../model/node/argument.ts";
import { getHostname } from "../../model/node/description.ts";
import { describeIsolatedService } from "../../model/node/isolation.ts";
import type { Node } from "../../model/node/node.ts";
import { getServingService, isReplica } from "../../model/release/hold.ts";
import { getMode, type Service } from "../../model/service/service.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import { asId } from "../../model/shared/id.ts";
import { times } from "../../model/shared/limit.ts";
import { isUnhealthyError } from "../../model/shared/unhealthy.ts";
import { isUnconfirmed } from "../../model/task/backends.ts";
import { describeClosedPorts } from "../../model/task/closed-ports.ts";
import { isWithinHostRecovery } from "../../model/task/host-recovery.ts";
import {
  exitedOnItsOwn,
  hasFailed,
  isAvailable,
  isDesiredAlive,
  isTerminal,
  type Task,
} from "../../model/task/task.ts";
import { getSlotVolumes } from "../volume/slot-data.ts";
import { findLastFailedTask, suggestAction } from "./task-action.ts";
import { countTasks, omitStoppingTasksOnDownNodes } from "./task-counts.ts";

/**
 * How long a task may take to start before it is reported as a problem. A task that has an error is reported
 * immediately.
 */
const startTimeoutMs = 60_000;

const idPrefix = "tasks/";

type Finding = Omit<Problem, "id" | "about">;

/**
 * Reports the task problems of a service that should be running. The problem ID does not depend on the cause, so
 * webhooks get another alert only if the level changes. The outage of `reportedSlots` has its own problem.
 */
export function findTaskProblems(
  view: View,
  service: Service,
  now: Instant,
  reportedSlots: readonly number[],
): readonly Problem[] {
  const { id, spec } = service;
  const tasks = [...view.tasksOfService(id)].filter(isReplica);
  const unreported = tasks.filter(({ slot }) => !reportedSlots.includes(slot));
  const findings = [
    checkRoutePorts(service, tasks),
    checkIsolation(view, service),
    checkMissingTasks(view, service, { tasks, unreported }, now),
  ].filter((candidate) => candidate !== undefined);
  const finding =
    findings.find(({ level }) => level === "error") ??
    findings[0] ??
    checkPendingSuccessors(view, spec.Name, unreported, now) ??
    checkCrashLoop(view, spec.Name, tasks, now);
  return finding === undefined
    ? []
    : [{ id: `${idPrefix}${id}`, about: { kind: "service", id, name: spec.Name }, ...finding }];
}

/**
 * Whether the ID belongs to a task problem of a service that still lacks tasks. Such a service has no task problem while
 * its next task is starting, or while another problem explains the outage.
 */
export function isAwaitingTasks(view: View, problemId: string): boolean {
  const service = problemId.startsWith(idPrefix) ? view.service(asId(problemId.slice(idPrefix.length))) : undefined;
  if (service === undefined || service.removedAt !== undefined || isStopped(service.spec)) return false;
  const tasks = [...view.tasksOfService(service.id)].filter(isReplica);
  const { running, desired } = countRunning(view, service, tasks);
  return running < desired && tasks.some((task) => isDesiredAlive(task) && (!isAvailable(task) || isUnconfirmed(task)));
}

/**
 * Counts running and desired tasks. Docker's own count for a global service omits nodes whose task has failed, so a
 * broken service would appear healthy as "0/0".
 */
export function countRunning(
  view: View,
  service: Service,
  tasks: readonly Task[],
): { readonly running: number; readonly desired: number } {
  const { RunningTasks: running, DesiredTasks: desired } = countTasks(
    service,
    omitStoppingTasksOnDownNodes(view, tasks),
  );
  if (service.spec.Mode.Global === undefined) return { running, desired };
  const replicas = tasks.filter(isReplica);
  const expectedTasks = [
    ...replicas.filter((task) => isDesiredAlive(task) && task.away === undefined),
    ...findExhaustedTasks(view, service, replicas),
  ];
  return { running, desired: new Set(expectedTasks.map(getSlotKey)).size };
}

function checkRoutePorts(service: Service, tasks: readonly Task[]): Finding | undefined {
  const task = tasks.find((candidate) => getClosedPorts(service, candidate)?.isOverdue === true);
  const closed = task && getClosedPorts(service, task);
  if (task === undefined || closed === undefined) return undefined;
  const name = service.spec.Name;
  const isServed = tasks.some((other) => isAvailable(other) && getClosedPorts(service, other) === undefined);
  return {
    level: isServed ? "warning" : "error",
    state: isServed ? "degraded" : "not ready",
    title: `${isServed ? `A task of ${name}` : name} does not accept the requests of its route`,
    cause: describeClosedPorts(closed),
    since: task.status.timestamp,
    command: `skein service explain ${name}`,
    task: task.id,
    action: { kind: "edit" },
  };
}

function checkIsolation(view: View, service: Service): Finding | undefined {
  const isolation = describeIsolatedService(view, service);
  return isolation && { ...isolation, level: "error", state: "unreachable", command: "skein doctor" };
}

function checkMissingTasks(
  view: View,
  service: Service,
  { tasks, unreported }: Readonly<Record<"tasks" | "unreported", readonly Task[]>>,
  now: Instant,
): Finding | undefined {
  const { running, desired } = countRunning(view, service, tasks);
  if (running >= desired) return undefined;
  const problemTask = findCause(view, service, unreported, now);
  if (problemTask === undefined) return undefined;
  const { task, cause } = problemTask;
  const name = service.spec.Name;
  const hasUnconfirmed = tasks.some(isUnconfirmed);
  const none = hasUnconfirmed ? "cannot be confirmed as running" : "is not running";
  const some = hasUnconfirmed ? "are confirmed as running" : "are running";
  return {
    level: running === 0 ? "error" : "warning",
    state: running > 0 ? "degraded" : hasUnconfirmed ? "unknown" : "not running",
    title: running === 0 ? `${name} ${none}` : `${name}: ${running} of ${desired} tasks ${some}`,
    cause,
    since: task.away ?? (isDesiredAlive(task) ? getFailureStartTime(task, tasks) : task.status.timestamp),
    command: `skein service ${suggestCommand(task)} ${name}`,
    ...getNextStep(view, task, tasks),
    ...getUnavailableVolumes(view, service, task),
  };
}

/** A task that waits for the down node with its data needs a recovery of its volumes. */
function getUnavailableVolumes(view: View, service: Service, task: Task): Pick<Problem, "topic" | "volumes"> {
  const nodeId = task.homeId ?? (task.away === undefined ? undefined : task.nodeId);
  if (nodeId === undefined || view.node(nodeId)?.status.state === "ready") return {};
  const volumes = getSlotVolumes(view, service, task.slot, nodeId);
  return volumes.length === 0 ? {} : { topic: "volumes", volumes };
}

function findCause(
  view: View,
  service: Service,
  tasks: readonly Task[],
  now: Instant,
): { readonly task: Task; readonly cause: string } | undefined {
  const desiredTasks = tasks.filter(isDesiredAlive);
  const onLiveNodes = desiredTasks.filter(({ away }) => away === undefined);
  // Include tasks that failed while they were being prepared. Their desired state stays "ready" until the next retry.
  const waitingTasks = onLiveNodes.filter((task) =>
    isTerminal(task) ? task.desiredState === "ready" && hasFailed(task) : task.status.state !== "running",
  );
  const failingTask = waitingTasks.find((task) => getError(task) !== "");
  if (failingTask !== undefined)
    return { task: failingTask, cause: describeDataWait(view, failingTask) ?? getError(failingTask) };
  const slowTask = waitingTasks.find(({ meta }) => now - meta.createdAt > startTimeoutMs);
  if (slowTask !== undefined)
    return { task: slowTask, cause: `a task has been ${slowTask.status.state} for more than a minute` };
  const interrupted = onLiveNodes.find(
    ({ status }) =>
      status.isInterrupted === true && status.state === "running" && now - status.timestamp > startTimeoutMs,
  );
  if (interrupted !== undefined)
    return { task: interrupted, cause: "a task is not ready a minute after a reboot or a restart of Docker Engine" };
  const [exhausted] = findExhaustedTasks(view, service, tasks);
  if (exhausted !== undefined) {
    const { Name } = service.spec;
    const hint =
      exhausted.status.state === "complete"
        ? `: run "skein service restart ${Name}", or "skein service stop ${Name}" if the exit was intended`
        : "";
    return {
      task: exhausted,
      cause: `${describeExit(exhausted)}; the restart policy does not allow another restart${hint}`,
    };
  }
  const filledSlots = new Set(onLiveNodes.map(getSlotKey));
  const unreplacedTask = desiredTasks.find((task) => !filledSlots.has(getSlotKey(task)));
  return unreplacedTask && { task: unreplacedTask, cause: "the service is waiting for a node that is down" };
}

/**
 * Describes a task that waits for the node with its data while no other node is available. The task's own error offers
 * a move, a failover or a recovery, which all need another node.
 */
function describeDataWait(view: View, { homeId, status }: Task): string | undefined {
  const node = homeId && status.state === "pending" ? view.node(homeId) : undefined;
  if (node === undefined) return undefined;
  const nodes = [...view.nodes()];
  const isUsable = (other: Node): boolean => other.status.state === "ready" && other.spec.Availability === "active";
  if (nodes.some((other) => other.id !== node.id && isUsable(other))) return undefined;
  const name = getNodeArgument(node, nodes);
  const prefix = `its volume data is on ${name}, and no other node is available`;
  if (node.status.state !== "ready") return `${prefix}: bring ${name} back online`;
  return isUsable(node)
    ? `${prefix}: make ${name} eligible for the task`
    : `${prefix}: run "skein node update --availability active ${name}"`;
}

function describeExit(task: Task): string {
  const { error, state } = task.status;
  if (error !== undefined) return getError(task);
  return state === "complete" ? "the task exited with code 0" : "the task exited";
}

/**
 * Returns the suggested action and the task whose log to show. A task that is waiting to restart has no log yet, so use
 * the last failed task in the same slot.
 */
function getNextStep(view: View, task: Task, tasks: readonly Task[]): Pick<Problem, "task" | "action"> {
  const hasFailure = task.status.state !== "pending" && getError(task) !== "";
  const failed = hasFailure ? findLastFailedTask([task, ...getPreviousTasks(task, tasks)]) : undefined;
  return { task: failed?.id, action: suggestAction(view, task, failed) };
}

function getError({ status, restart }: Task): string {
  const error = status.error ?? restart?.error ?? "";
  // Docker's text starts with the exit code of the stopped container, which reads like a crash.
  return isUnhealthyError(error) ? `the health check failed (${error})` : error;
}

/**
 * Returns the `skein service` subcommand that best explains the failure. A task that never had a container has no logs.
 */
function suggestCommand({ status, away }: Task): string {
  if (status.state === "pending") return "explain";
  return status.state === "rejected" || away !== undefined ? "ps --no-trunc" : "logs";
}

/** Describes each slot that stays empty because of the restart policy, and names the setting. */
export function describeRestartLimits(view: View, service: Service): readonly string[] {
  const { spec } = getServingService(service);
  if (isStopped(spec) || getMode(spec.Mode).kind.endsWith("job")) return [];
  const tasks = [...view.tasksOfService(service.id)].filter(isReplica);
  return findExhaustedTasks(view, service, tasks).map((task) => {
    const { Condition, MaxAttempts } = task.spec.RestartPolicy ?? {};
    const node = task.nodeId && view.node(task.nodeId);
    const subject = task.slot > 0 ? `slot ${task.slot}` : `the task on ${node ? getHostname(node) : task.nodeId}`;
    const limit =
      Condition === "none" || (Condition === "on-failure" && task.status.state === "complete")
        ? `its restart condition is ${Condition}`
        : `it has reached its restart limit (max_attempts: ${MaxAttempts})`;
    return `${subject} is not restarted, because ${limit}: ${describeExit(task)}`;
  });
}

/**
 * Returns the last task of each replica slot that stays empty because the restart policy allows no more restarts. Tasks
 * that were meant to exit are excluded.
 */
function findExhaustedTasks(view: View, service: Service, tasks: readonly Task[]): readonly Task[] {
  const { spec } = getServingService(service);
  const { Condition = "any", MaxAttempts = 0 } = spec.TaskTemplate.RestartPolicy ?? {};
  if (Condition === "any" && MaxAttempts === 0) return [];
  const isExpected = (task: Task): boolean => {
    if (task.status.state === "complete" && isMeantToExit(service, task)) return false;
    if (task.slot > 0) return true;
    const node = task.nodeId && view.node(task.nodeId);
    const isSchedulable = node?.spec.Availability === "active" && node.status.state !== "down";
    return isSchedulable && exitedOnItsOwn(task) && isSame(task.spec.Placement, spec.TaskTemplate.Placement);
  };
  return [...Map.groupBy(tasks, getSlotKey).values()]
    .filter((slotTasks) => !slotTasks.some(isDesiredAlive))
    .map((slotTasks) => slotTasks.reduce((last, task) => (task.meta.createdAt >= last.meta.createdAt ? task : last)))
    .filter((task) => task.desiredState !== "remove" && isExpected(task));
}

/**
 * Whether an exit with code 0 was probably the task's purpose. Stack files run migrations as services with the restart
 * condition `none` or `on-failure`. But servers use these conditions too, and exit with 0 on SIGTERM.
 */
function isMeantToExit(service: Service, { spec, status }: Task): boolean {
  if (getMode(service.spec.Mode).kind.endsWith("job")) return true;
  const [healthCheck = "NONE"] = spec.ContainerSpec.Healthcheck?.Test ?? [];
  const isServer =
    service.endpoint.ports.length > 0 || getServiceSettings(service.spec).routes.length > 0 || healthCheck !== "NONE";
  return (spec.RestartPolicy?.Condition ?? "any") !== "any" && !isServer && getRunMs(status) < times.stableAfterMs;
}

function getRunMs({ runningAt, timestamp }: Task["status"]): number {
  return timestamp - (runningAt ?? timestamp);
}

/** Reports an update or rebalance that is stuck: all current tasks are running, but the next task is unschedulable. */
function checkPendingSuccessors(view: View, name: string, tasks: readonly Task[], now: Instant): Finding | undefined {
  const stuckTask = tasks.find(
    (task) => task.status.state === "pending" && isDesiredAlive(task) && now - task.meta.createdAt > startTimeoutMs,
  );
  if (stuckTask?.status.error === undefined) return undefined;
  return {
    level: "warning",
    title: `A new task of ${name} cannot be scheduled`,
    cause: stuckTask.status.error,
    since: stuckTask.meta.createdAt,
    command: `skein service explain ${name}`,
    action: suggestAction(view, stuckTask, undefined),
  };
}

/**
 * Reports a crash loop, which starts with two consecutive crashes. The crash loop is over when the current task has run
 * one minute longer than the previous task ran.
 */
function checkCrashLoop(view: View, name: string, tasks: readonly Task[], now: Instant): Finding | undefined {
  const unstableTask = tasks.find((task) => {
    if (!isAvailable(task) || (task.restart?.attempt ?? 0) < 2 || isWithinHostRecovery(task)) return false;
    const ranMs = now - (task.status.runningAt ?? task.status.timestamp);
    const previousStatus = ranMs < times.stableAfterMs ? getPreviousTasks(task, tasks)[0]?.status : undefined;
    return (
      previousStatus?.runningAt !== undefined &&
      ranMs < previousStatus.timestamp - previousStatus.runningAt + startTimeoutMs
    );
  });
  return (
    unstableTask && {
      level: "warning",
      state: "failing",
      title: `Tasks of ${name} are failing repeatedly`,
      cause: getError(unstableTask),
      since: getFailureStartTime(unstableTask, tasks),
      command: `skein service logs ${name}`,
      ...getNextStep(view, unstableTask, tasks),
    }
  );
}

/** An update replaces the tasks of an outage, and their restart records with them, so the earlier tasks count too. */
function getFailureStartTime(task: Task, tasks: readonly Task[]): Instant {
  let start = task.restart?.since ?? task.meta.createdAt;
  for (const { away, status, restart, stoppingSince, meta } of getPreviousTasks(task, tasks)) {
    if (away !== undefined) return Math.min(start, away);
    const isGap = start - (stoppingSince ?? status.timestamp) > startTimeoutMs;
    if (isGap || (status.runningAt !== undefined && (status.state !== "failed" || getRunMs(status) >= startTimeoutMs)))
      break;
    start = Math.min(start, restart?.since ?? (status.runningAt === undefined ? meta.createdAt : status.timestamp));
  }
  return start;
}

/** Returns the slot's earlier tasks, newest first. */
function getPreviousTasks(task: Task, tasks: readonly Task[]): readonly Task[] {
  return tasks
    .filter((other) => getSlotKey(other) === getSlotKey(task) && other.meta.createdAt < task.meta.createdAt)
    .sort((left, right) => right.meta.createdAt - left.meta.createdAt);
}

function getSlotKey({ slot, nodeId }: Task): number | string | undefined {
  return slot > 0 ? slot : nodeId;
}
