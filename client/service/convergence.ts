import type { Node, Service, Task } from "../../model/api/responses.ts";
import type { RolloutStatus, ServiceWithRollout } from "../../model/api/rollout-responses.ts";
import { compareNatural } from "../text/strings.ts";

/**
 * The state of a replica's newest task. A replica is identified by its slot number, or by its node if the service is
 * global.
 */
export interface ReplicaStatus {
  readonly name: string;
  readonly state: string;
  readonly error: string;
  /** The progress of the newest task's image pull. Set only if the pull is slow. */
  readonly pullProgress?: string;
  /** Set if the newest task uses a cached image because its pull failed. */
  readonly imageWarning?: string;
  readonly isRunning: boolean;
  /** The task failed and will not be replaced, or the port of its route has not opened in time. */
  readonly hasFailedPermanently: boolean;
  /** Set if the replica is not running, and its last task has exited on its own. */
  readonly crash?: Crash;
}

export interface Crash {
  readonly taskId: string;
  readonly error: string;
  /** The node could not create the container. */
  readonly isRejected?: true;
}

type ConvergenceStatus =
  | { readonly kind: "working" }
  /** The service is in the desired state, but must remain so for the monitor period. */
  | { readonly kind: "settled" }
  /** The canary tasks are running, and the update is waiting for a user to promote it. */
  | { readonly kind: "held" }
  | { readonly kind: "failed"; readonly reason: string; readonly releaseTaskId?: string | undefined };

export interface Convergence {
  readonly name: string;
  readonly hasRoutes?: boolean;
  /** The number of tasks that are running or, for a job, complete. */
  readonly running: number;
  readonly desired: number;
  /**
   * `updated` during a rolling update, whose counts omit the tasks that it has not replaced yet. For `stopped`, `running`
   * counts the tasks that are left. For `scheduled`, no command waits for the counts.
   */
  readonly targetState: "running" | "updated" | "complete" | "stopped" | "scheduled";
  readonly slots: readonly ReplicaStatus[];
  readonly status: ConvergenceStatus;
  /** The status message of the rolling update in progress, or the replica to which the counts are limited. */
  readonly note: string;
  /** How long the service must stay in the desired state before it is considered converged. */
  readonly monitorMs: number;
  /**
   * Set while a release command is running or canary tasks are being monitored. These phases have their own time
   * limits, which are configured in the service's labels.
   */
  readonly hasOwnTimeout?: true;
  /** Absent if the managers run 0.3, or if the command waits only for restored data. */
  readonly rollout?: RolloutStatus;
  /** Set while the replicas wait for a release command or for canary tasks. */
  readonly isHeld?: true;
  /** The task of a release command that has not succeeded, or whose update still waits for another release command. */
  readonly releaseTaskId?: string;
}

const terminalStates = ["complete", "shutdown", "failed", "rejected", "remove", "orphaned"];
const activeDesiredStates = ["ready", "running", "complete"];
const exitedStates = ["complete", "failed", "rejected"];
/** An application may exit once or twice while it waits for another service. */
const maxExitsAfterRestore = 3;
/** Matches the reasons why the node with the restored data accepts no task until a user acts. */
const blockedNodePattern = /, which is (drained|paused|down);|: no suitable node/;
const defaultMonitorNanos = 5e9;

/** A service that a command waits for. */
export interface WaitTarget {
  readonly id: string;
  /**
   * The StartedAt time of the update that preceded this command. The result of that earlier update is ignored while
   * waiting.
   */
  readonly previousUpdateStartTime?: string | undefined;
  /** The user requested a rollback, so a completed rollback is a success. */
  readonly isRollback?: boolean;
  /** Set if the requested tag could not be resolved. The service then keeps this pinned image. */
  readonly keptImage?: string | undefined;
  /**
   * Set if the command only scaled or started the service. The command then waits only for the replicas, even if an
   * update is still running its release command or canary tasks.
   */
  readonly ignoresReleaseAndCanary?: boolean;
  /** Set if the command has scaled a set of members below its majority. Its tasks may then run without being usable. */
  readonly hasLostMajority?: boolean;
  /**
   * The slot whose data the command has replaced, or 0 for a global service. The command waits only for this slot. Its
   * task must keep running, so even exit code 0 is a failure.
   */
  readonly restoredSlot?: number;
  /** The time when the restore ended. The command fails if several tasks that were created since then have exited. */
  readonly restoredAt?: string | undefined;
}

/**
 * Returns the start time of the service's last update. A command that sends a new spec uses this time to ignore the
 * result of the earlier update. Returns undefined if the earlier update is still running its release command or canary
 * tasks, because it then continues and its result still matters.
 */
export function getPreviousUpdateStartTime({ UpdateStatus }: Service): string | undefined {
  return UpdateStatus?.Phase === undefined ? UpdateStatus?.StartedAt : undefined;
}

/** Computes a service's convergence progress. This is a pure function of the API responses. */
export function computeConvergence(input: {
  readonly target: WaitTarget;
  readonly service: ServiceWithRollout;
  readonly tasks: readonly Task[];
  readonly nodes: readonly Node[];
}): Convergence {
  const { nodes, target } = input;
  const isPreviousUpdate =
    target.previousUpdateStartTime !== undefined &&
    input.service.UpdateStatus?.StartedAt === target.previousUpdateStartTime;
  const { UpdateStatus: _, ...withoutStatus } = input.service;
  const isInReleaseOrCanaryPhase = input.service.UpdateStatus?.Phase !== undefined;
  // On a service's first deploy, always wait for the release command and the canary tasks, because the service has no
  // other replicas yet.
  const ignoresReleaseAndCanary =
    isInReleaseOrCanaryPhase && target.ignoresReleaseAndCanary === true && input.service.PreviousSpec !== undefined;
  const service: Service = (isInReleaseOrCanaryPhase ? ignoresReleaseAndCanary : isPreviousUpdate)
    ? withoutStatus
    : input.service;
  const tasks = input.tasks.filter((task) => isCurrentIteration(service, task) && task.Role === undefined);
  const phase = service.UpdateStatus?.Phase;
  const { slots, running, desired } = summarizeReplicas(service, tasks, nodes, target);
  if (isStopped(service)) return computeStopProgress(service, input.tasks, nodes);
  const monitorNanos = service.Spec.UpdateConfig?.Monitor ?? defaultMonitorNanos;
  const rollout = target.restoredSlot === undefined ? input.service.RolloutStatus : undefined;
  // No slot shows this reason, because every task runs.
  const primaryNote = rollout?.Message?.startsWith("no task passes") === true ? rollout.Message : "";
  const runNote = isScheduled(service) && tasks.some(isActive) ? "a run is in progress" : "";
  const isOneOfSeveral = Boolean(target.restoredSlot) && (service.Spec.Mode?.Replicated?.Replicas ?? 0) > 1;
  return {
    name: service.Spec.Name,
    running,
    desired,
    targetState: getTargetState(service),
    // The replicas still run the previous spec, so their earlier crashes would be mistaken for failures of the update.
    slots: phase === undefined ? slots : slots.map((slot) => (slot.isRunning ? { ...slot, error: "" } : slot)),
    status:
      evaluateUpdate(service, target) ??
      (rollout === undefined ? evaluateSlots(service, slots, running >= desired) : toStatus(rollout)),
    ...(rollout && { rollout }),
    note: isOneOfSeveral ? `replica ${target.restoredSlot} only` : getUpdateMessage(service) || primaryNote || runNote,
    monitorMs: isJob(service) ? 0 : monitorNanos / 1e6,
    ...((phase === "release_running" || phase === "canary_observing") && { hasOwnTimeout: true }),
    ...(phase !== undefined && { isHeld: true }),
    ...(phase?.startsWith("canary_") !== true && getReleaseTask(service)),
  };
}

function getTargetState(service: Service): Convergence["targetState"] {
  if (isJob(service)) return isScheduled(service) ? "scheduled" : "complete";
  return isReplacingTasks(service) ? "updated" : "running";
}

function isReplacingTasks({ UpdateStatus: status }: Service): boolean {
  return status !== undefined && status.Phase === undefined && !status.State.endsWith("completed");
}

function summarizeReplicas(
  service: Service,
  allTasks: readonly Task[],
  nodes: readonly Node[],
  { restoredSlot, restoredAt = "" }: WaitTarget,
): Pick<Convergence, "slots" | "running" | "desired"> {
  const tasks = restoredSlot && !isJob(service) ? allTasks.filter(({ Slot }) => Slot === restoredSlot) : allTasks;
  // Tasks that ended with the previous data must not be reported as failures of the restored data.
  const isObsolete = ({ CreatedAt, Status }: Task): boolean =>
    Date.parse(CreatedAt) < Date.parse(restoredAt) && terminalStates.includes(Status.State);
  const current = tasks.some(isActive) && !isJob(service) ? tasks.filter((task) => !isObsolete(task)) : tasks;
  const statuses = buildReplicaStatuses(service, current, nodes);
  if (restoredSlot === undefined || isJob(service)) return { slots: statuses, ...countTasks(service, tasks, statuses) };
  const exits = tasks.filter(
    ({ CreatedAt, Status }) => Date.parse(CreatedAt) >= Date.parse(restoredAt) && exitedStates.includes(Status.State),
  );
  const slots = statuses.map((slot) => {
    if (slot.state === "pending" && !slot.isRunning && blockedNodePattern.test(slot.error))
      return { ...slot, hasFailedPermanently: true };
    const hasCompleted = slot.state === "complete" && slot.isRunning;
    if (!hasCompleted && exits.length < maxExitsAfterRestore) return slot;
    const error = (!hasCompleted && slot.error) || "the task exited with code 0";
    return { ...slot, isRunning: false, hasFailedPermanently: true, error };
  });
  const { running, desired } = countTasks(service, tasks, slots);
  // A slot without tasks may have been removed by scaling down.
  const desiredInSlot = restoredSlot <= desired || slots.length > 0 ? Math.min(desired, 1) : 0;
  return { slots, running, desired: restoredSlot === 0 ? desired : desiredInSlot };
}

export function isStopped({ Spec }: Service): boolean {
  return Spec.Labels?.["skein.stopped"] === "true";
}

/** A stopped service has converged when none of its tasks remain on a node. One-off tasks keep running. */
function computeStopProgress(service: Service, tasks: readonly Task[], nodes: readonly Node[]): Convergence {
  const remaining = tasks.filter(
    ({ Status, Role, NodeID = "" }) => NodeID !== "" && Role !== "run" && !terminalStates.includes(Status.State),
  );
  const running = remaining.length;
  const slots = remaining.flatMap(({ NodeID, Slot }): ReplicaStatus[] => {
    const node = nodes.find(({ ID }) => ID === NodeID);
    if (node?.Status.State !== "down") return [];
    const { Hostname = node.ID } = node.Description;
    const name = `${service.Spec.Name}.${Slot ?? Hostname}`;
    const error = `node ${Hostname} is down, so the task may still be running: use --detach to stop without waiting`;
    return [{ name, state: "unknown", error, isRunning: false, hasFailedPermanently: false }];
  });
  const status = { kind: running === 0 ? "settled" : "working" } as const;
  return {
    name: service.Spec.Name,
    running,
    desired: 0,
    targetState: "stopped",
    slots,
    status,
    note: "",
    monitorMs: 0,
  };
}

function isJob(service: Service): boolean {
  return (service.Spec.Mode.ReplicatedJob ?? service.Spec.Mode.GlobalJob) !== undefined;
}

function isCurrentIteration(service: Service, task: Task): boolean {
  const currentIteration = service.JobStatus?.JobIteration?.Index;
  return currentIteration === undefined || task.JobIteration?.Index === currentIteration;
}

function buildReplicaStatuses(
  service: Service,
  tasks: readonly Task[],
  nodes: readonly Node[],
): readonly ReplicaStatus[] {
  const hostnames = new Map(nodes.map((node) => [node.ID, node.Description.Hostname]));
  const { Global, GlobalJob } = service.Spec.Mode;
  const isGlobalMode = (Global ?? GlobalJob) !== undefined;
  const tasksBySlot = Map.groupBy(tasks, (task) => (isGlobalMode ? (task.NodeID ?? "") : String(task.Slot ?? 0)));
  const replicaStatuses = [...tasksBySlot].flatMap(([slot, all]) => {
    const replicaStatus = buildReplicaStatus(all.toSorted(compareNewestFirst), mayRestart(service));
    return replicaStatus === undefined
      ? []
      : [{ ...replicaStatus, name: `${service.Spec.Name}.${hostnames.get(slot) ?? slot}` }];
  });
  return replicaStatuses.toSorted((left, right) => compareNatural(left.name, right.name));
}

/**
 * Summarizes one replica slot from its `tasks`, which are sorted newest first. Returns undefined if the slot has been
 * removed.
 */
function buildReplicaStatus(tasks: readonly Task[], restartsOnExit: boolean): Omit<ReplicaStatus, "name"> | undefined {
  const newest = tasks[0];
  const hasActiveTask = tasks.some(isActive);
  const state = newest?.Status.State ?? "";
  const isFinished = !hasActiveTask && !restartsOnExit;
  const hasFailed = ["failed", "rejected"].includes(state);
  const hasFailedPermanently = (isFinished && hasFailed) || newest?.Status.RoutePorts === "overdue";
  const hasCompleted = isFinished && state === "complete";
  if (newest === undefined || !(hasActiveTask || hasFailed || hasCompleted)) return undefined;
  const { Message: message = "", ImageWarning: imageWarning } = newest.Status;
  // Images are pulled in the "preparing" and "starting" states. During a pull, the status message shows the progress. A
  // message that only repeats the state's name is not a progress report.
  const isPulling = (state === "preparing" || state === "starting") && message !== "" && message !== state;
  const isRunning = hasCompleted || tasks.some(isReady);
  return {
    state,
    ...(!isRunning && findCrash(tasks)),
    ...(isPulling && { pullProgress: message }),
    ...(imageWarning !== undefined && { imageWarning }),
    // A task that was replaced while it waited keeps its last reason, which no longer applies.
    error:
      tasks
        .filter((task) => task === newest || isActive(task) || exitedStates.includes(task.Status.State))
        .map((task) => task.Status.Err ?? "")
        .find((error) => error !== "") ?? "",
    isRunning,
    hasFailedPermanently,
  };
}

function findCrash(tasks: readonly Task[]): Pick<ReplicaStatus, "crash"> {
  const task = tasks.find(({ Status }) => terminalStates.includes(Status.State));
  if (task === undefined) return {};
  const { State, Err } = task.Status;
  const isRejected = State === "rejected";
  const hasCrashed = isRejected || State === "failed" || (State === "complete" && task.JobIteration === undefined);
  return hasCrashed
    ? { crash: { taskId: task.ID, error: Err || "the task exited with code 0", ...(isRejected && { isRejected }) } }
    : {};
}

function isReady({ DesiredState, Status }: Task): boolean {
  return (
    DesiredState === "running" &&
    Status.State === "running" &&
    Status.RoutePorts === undefined &&
    Status.Checks?.Ready?.Passing !== false
  );
}

function isActive(task: Task): boolean {
  return activeDesiredStates.includes(task.DesiredState) && !terminalStates.includes(task.Status.State);
}

/** Whether the restart policy replaces every task that exits. */
function mayRestart(service: Service): boolean {
  const policy = service.Spec.TaskTemplate.RestartPolicy;
  return (policy?.Condition ?? "any") === "any" && (policy?.MaxAttempts ?? 0) === 0;
}

function compareNewestFirst(left: Task, right: Task): number {
  return left.CreatedAt < right.CreatedAt ? 1 : left.CreatedAt > right.CreatedAt ? -1 : 0;
}

function countTasks(service: Service, tasks: readonly Task[], slots: readonly ReplicaStatus[]) {
  const mode = service.Spec.Mode;
  const completedTasks = tasks.filter((task) => task.Status.State === "complete");
  if (mode.ReplicatedJob !== undefined) {
    const desired = mode.ReplicatedJob.TotalCompletions ?? mode.ReplicatedJob.MaxConcurrent ?? 1;
    return { running: completedTasks.length, desired };
  }
  if (mode.GlobalJob !== undefined) {
    return { running: completedTasks.length, desired: new Set(tasks.map((task) => task.NodeID)).size };
  }
  const running = slots.filter((slot) => slot.isRunning).length;
  if (mode.Global !== undefined) return { running, desired: slots.length };
  return { running, desired: mode.Replicated?.Replicas ?? 1 };
}

/** Returns undefined if the state of the replicas decides. */
function evaluateUpdate(service: Service, { isRollback }: WaitTarget): ConvergenceStatus | undefined {
  const status = service.UpdateStatus;
  const message = status?.Message ?? "";
  switch (status?.State) {
    case "paused":
      if (status.Phase === "canary_ready") return { kind: "held" };
      return { kind: "failed", reason: `update paused: ${message}`, ...getReleaseTask(service) };
    case "rollback_paused":
      return { kind: "failed", reason: `rollback paused: ${message}` };
    case "rollback_completed":
      if (isRollback !== true)
        return {
          kind: "failed",
          reason: `the update failed and was rolled back: ${message}`,
          ...getReleaseTask(service),
        };
      return undefined;
    case "updating":
    case "rollback_started":
      return { kind: "working" };
    default:
      return undefined;
  }
}

function toStatus({ State, Message = "" }: RolloutStatus): ConvergenceStatus {
  if (State === "failed") return { kind: "failed", reason: Message };
  return { kind: State === "converged" || State === "monitoring" ? "settled" : "working" };
}

function evaluateSlots(service: Service, slots: readonly ReplicaStatus[], isComplete: boolean): ConvergenceStatus {
  const failedSlot = slots.find((slot) => slot.hasFailedPermanently);
  if (failedSlot?.state === "pending")
    return { kind: "failed", reason: `task ${failedSlot.name} cannot start: ${failedSlot.error}` };
  if (failedSlot !== undefined)
    return { kind: "failed", reason: `task ${failedSlot.name} failed: ${failedSlot.error || failedSlot.state}` };
  if (isScheduled(service)) return { kind: "settled" };
  return { kind: isComplete ? "settled" : "working" };
}

function getReleaseTask({ UpdateStatus }: Service): { readonly releaseTaskId?: string } {
  const { ReleaseTaskID: releaseTaskId, Phase } = UpdateStatus ?? {};
  // Omit the release task if its node is down, because the task's log cannot be read.
  return releaseTaskId === undefined || Phase === "release_unknown" ? {} : { releaseTaskId };
}

/** Whether the service is a scheduled job. Commands do not wait for such a job's next run. */
function isScheduled({ Spec }: Service): boolean {
  return Spec.Labels?.["skein.schedule"] !== undefined;
}

function getUpdateMessage(service: Service): string {
  const { State: state, Message: message } = service.UpdateStatus ?? {};
  const isUpdating = state === "updating" || state === "rollback_started";
  return isUpdating && message !== "update in progress" ? (message ?? state) : "";
}
