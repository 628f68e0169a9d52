import { CliError } from "../../client/error.ts";
import type { Service, Task } from "../../model/api/responses.ts";
import { isStopped } from "../../model/labels/stopped.ts";
import { switchLabel } from "../../model/labels/takeover.ts";
import { formatStoppedServerAdvice, getSlot, mayBeStoppedServer } from "./history.ts";
import {
  getAppliedStep,
  getReplicas,
  getScalingSteps,
  isScaledByUser,
  isTiedToData,
  type ScalingStep,
} from "./scaling.ts";
import { hasRestartLimit, isActive, isRunning, type ServiceRecord, usesNodeLocalData } from "./specs.ts";

/* Pure functions that assess a service while it is being started. All IDs belong to the cluster that starts it. */

export interface StartingService {
  readonly record: ServiceRecord;
  readonly service: Service;
  /** The service's tasks, except for those on nodes that are down. */
  readonly tasks: readonly Task[];
  /** The result of `listCompletedTasks`. */
  readonly completed: readonly Task[];
}

/** A task that has failed after a longer time does not indicate a crash loop. */
const crashLoopMs = 60_000;

/**
 * Lists the last exited task of each slot, if it has exited with code 0. Such a slot is not restarted: a one-off task
 * must not run again, and a worker that exits after each batch never keeps running. `oldIds` are the tasks that had
 * exited before this command. They may be older than the switch, so they count only until the next task is started.
 */
export function listCompletedTasks(
  { record, service: { Spec }, tasks }: Omit<StartingService, "completed">,
  oldIds: ReadonlySet<string>,
): readonly Task[] {
  const { Condition = "any" } = Spec.TaskTemplate.RestartPolicy ?? {};
  const applied = getAppliedStep(Spec, record.spec);
  const hasNextStep = applied !== undefined && !isScaledByUser(Spec, applied) && applied.replicas < getReplicas(record);
  // With the condition "any", even exit code 0 uses up a restart attempt.
  if (Spec.Labels?.[switchLabel] === "stopped" || hasNextStep || (Condition === "any" && hasRestartLimit(Spec)))
    return [];
  const hasNextTask = (exited: Task): boolean =>
    tasks.some((task) => getSlot(task) === getSlot(exited) && task.DesiredState === "running" && !hasExited(task));
  // If the user has restarted a stopped server, its next task must be monitored.
  const isReplaced = (task: Task): boolean => (oldIds.has(task.ID) || mayBeStoppedServer(Spec)) && hasNextTask(task);
  return listLastExitedTasks(tasks).filter((task) => task.Status.State === "complete" && !isReplaced(task));
}

/** Lists the completed tasks whose slots count as started. */
function listAcceptedExits({ service, completed }: StartingService): readonly Task[] {
  return mayBeStoppedServer(service.Spec) ? [] : completed;
}

/**
 * Names a started service that may still be in a crash loop, or returns undefined if it is stable. A task must
 * outlive the task that has failed before it. The lifetime is an upper bound, because it includes the restart delay.
 */
export function describeInstability(
  starting: StartingService,
  monitorMs: number,
  getUptimeMs: (task: Task) => number,
): string | undefined {
  const { tasks } = starting;
  const lifetimes = new Map(
    listLastExitedTasks(tasks)
      .filter(({ Status }) => Status.State === "failed")
      .map((task) => [getSlot(task), Date.parse(task.Status.Timestamp) - Date.parse(task.CreatedAt)] as const)
      .filter(([, lifetimeMs]) => lifetimeMs < crashLoopMs),
  );
  const stable = tasks.filter(
    (task) => isRunning(task) && getUptimeMs(task) >= monitorMs + (lifetimes.get(getSlot(task)) ?? 0),
  );
  if (countSlots([...stable, ...listAcceptedExits(starting)]) >= countExpectedTasks(starting)) return undefined;
  return `${starting.record.spec.Name}${lifetimes.size === 0 ? "" : " (a task has failed)"}`;
}

/**
 * Returns the next scaling step, or undefined if there is nothing to apply yet. A step is applied only after all tasks
 * from the previous step have been assigned to a node.
 */
export function getNextScalingStep({ record, service: { Spec }, tasks }: StartingService): ScalingStep | undefined {
  const steps = getScalingSteps(record);
  if (steps === undefined) throw new CliError("failed to determine which nodes store the service's data");
  if (Spec.Labels?.[switchLabel] === "stopped") return steps[0];
  const applied = getAppliedStep(Spec, record.spec);
  if (applied === undefined || isStopped(Spec)) return undefined;
  const isScaled = isScaledByUser(Spec, applied);
  // The original node is only a preference for a task that can run elsewhere.
  if (!isTiedToData(record) && applied.nodes !== undefined && tasks.some(isUnschedulable))
    return { replicas: isScaled ? (Spec.Mode.Replicated?.Replicas ?? 0) : getReplicas(record) };
  if (isScaled) return undefined;
  if (applied.nodes?.some((id) => !Object.values(record.slots).includes(id)) && Spec.Mode.Replicated !== undefined) {
    // A node was lost after its slot was created. Scaling down could remove any slot, so start again from zero.
    return { replicas: isTiedToData(record) ? 0 : getReplicas(record) };
  }
  if (applied.replicas === 0 && tasks.some(isActive)) return undefined;
  // A task in a crash loop may never be active during a poll, and must not delay the other replicas.
  const isPlaced = (task: Task): boolean =>
    (task.DesiredState === "running" && isActive(task)) ||
    (record.failing !== undefined && ["failed", "rejected"].includes(task.Status.State));
  const placedSlots = countSlots(tasks.filter(isPlaced));
  return placedSlots < applied.replicas ? undefined : steps.find(({ replicas }) => replicas > applied.replicas);
}

/**
 * Returns the order in which the services get their nodes. A task that can run anywhere must not take the resources or
 * host ports of a task that can run on only one node.
 */
export function getPriority(record: ServiceRecord, step: ScalingStep | undefined): number {
  return usesNodeLocalData(record.spec) ? 0 : step?.nodes === undefined ? 2 : 1;
}

/** Whether the scheduler has not yet decided on one of the tasks. */
export function isBeingScheduled({ tasks }: StartingService): boolean {
  return tasks.some((task) => isPending(task) && !task.Status.Err);
}

/** Whether a slot is empty, and the restart policy may be the reason. */
export function hasExhaustedSlot(starting: StartingService): boolean {
  const { service, tasks, completed } = starting;
  if (!hasRestartLimit(service.Spec) || service.Spec.Labels?.[switchLabel] === "stopped") return false;
  const wanted = Math.min(countExpectedTasks(starting), service.Spec.Mode.Replicated?.Replicas ?? Infinity);
  const wantedTasks = tasks.filter(({ DesiredState }) => ["ready", "running"].includes(DesiredState));
  const filledSlots = countSlots([...wantedTasks, ...completed]);
  return filledSlots < wanted && countSlots(tasks) > filledSlots;
}

/** Describes why the service has not started yet, or returns undefined if it has. */
export function describeProgress(starting: StartingService, cli: string): string | undefined {
  const { record, service, tasks, completed } = starting;
  const startedTasks = [...tasks.filter(isRunning), ...listAcceptedExits(starting)];
  const [started, expected] = [countSlots(startedTasks), countExpectedTasks(starting)];
  const wantedTasks = tasks.filter((task) => task.DesiredState === "running" && !hasExited(task));
  if (mayBeStoppedServer(service.Spec) && completed.length > 0 && countSlots(wantedTasks) < expected)
    return `a task has exited with code 0, and its restart policy does not restart it. ${formatStoppedServerAdvice(service.Spec, cli)}`;
  if (started < expected) {
    const error = tasks.toSorted((a, b) => a.CreatedAt.localeCompare(b.CreatedAt)).findLast(({ Status }) => Status.Err)
      ?.Status.Err;
    // Omit Skein's countdown, because every change of the text is printed.
    const cause = error?.replace(/^restarting in [^,]*, attempt \d+: /, "");
    return `${started} of ${expected} tasks are running${cause === undefined ? "" : ` (${cause})`}`;
  }
  const applied = getAppliedStep(service.Spec, record.spec);
  const isUnchanged =
    applied !== undefined &&
    !isScaledByUser(service.Spec, applied) &&
    applied.constraints.every((constraint) => service.Spec.TaskTemplate.Placement?.Constraints?.includes(constraint));
  const missing = Object.values(record.slots).filter((id) => !startedTasks.some(({ NodeID }) => NodeID === id));
  const isMissing = missing.length > (record.failing ?? 0);
  return expected > 0 && isUnchanged && isTiedToData(record) && isMissing
    ? "one of the nodes that store the service's data has no running task"
    : undefined;
}

/** Returns the number of tasks that ran before the switch, unless the user has scaled the service down or stopped it. */
function countExpectedTasks({ record, service: { Spec }, tasks }: StartingService): number {
  const { running, lost = 0 } = record;
  const isWaiting = Spec.Labels?.[switchLabel] === "stopped";
  if (!isWaiting && isStopped({ Labels: Spec.Labels ?? {} })) return 0;
  // The tasks of a lost node are expected only if they can run on another node.
  const isMovable = Spec.Mode.Replicated !== undefined && !isTiedToData(record);
  const expected = running - (isMovable ? Math.min(lost, tasks.filter(isUnschedulable).length) : lost);
  const applied = getAppliedStep(Spec, record.spec);
  const isScaled = !isWaiting && (applied === undefined || isScaledByUser(Spec, applied));
  return isScaled ? Math.min(expected, Spec.Mode.Replicated?.Replicas ?? expected) : expected;
}

function isPending({ DesiredState, Status }: Task): boolean {
  return ["ready", "running"].includes(DesiredState) && ["new", "pending"].includes(Status.State);
}

export function isUnschedulable(task: Task): boolean {
  return isPending(task) && Boolean(task.Status.Err);
}

export function countSlots(tasks: readonly Task[]): number {
  return new Set(tasks.map(getSlot)).size;
}

export function hasExited({ Status }: Task): boolean {
  return ["complete", "failed", "rejected", "shutdown", "orphaned"].includes(Status.State);
}

function listLastExitedTasks(tasks: readonly Task[]): readonly Task[] {
  const exited = tasks.filter(hasExited).toSorted((a, b) => Date.parse(a.CreatedAt) - Date.parse(b.CreatedAt));
  return [...new Map(exited.map((task) => [getSlot(task), task])).values()];
}
