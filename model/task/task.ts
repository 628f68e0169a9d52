import type { Instant } from "../../base/clock.ts";
import type { Labels, Meta } from "../cluster/meta.ts";
import { isDiskFullError } from "../node/full-disk.ts";
import type { GenericResource, PortConfig, TaskSpec } from "../service/spec.ts";
import type { NetworkId, NodeId, ServiceId, TaskId } from "../shared/id.ts";
import type { DataMount } from "../volume/data-mount.ts";
import type { CheckStatuses } from "./checks.ts";
import type { ClosedPorts } from "./closed-ports.ts";
import { replacesLostTask, type TaskOrigin } from "./origin.ts";
import { isCommand, type TaskRole } from "./role.ts";
import type { Withdrawal } from "./withdrawal.ts";

/**
 * One container of a service. The spec, service, slot and assigned node are immutable, so any change creates a new
 * task. See docs/internals/tasks.md for the task lifecycle.
 */
export interface Task {
  readonly id: TaskId;
  readonly meta: Meta;
  readonly serviceId: ServiceId;
  readonly serviceName: string;
  readonly serviceLabels: Labels;
  /** Starts at 1 for replicated services. It is 0 for global services, whose tasks are identified by node. */
  readonly slot: number;
  readonly role: TaskRole;
  readonly origin: TaskOrigin;
  readonly nodeId?: NodeId;
  readonly spec: TaskSpec;
  readonly specVersion: number;
  readonly jobIteration?: number;
  readonly desiredState: DesiredState;
  readonly status: TaskStatus;
  readonly attachments: readonly NetworkAttachment[];
  /**
   * The task's mesh address, such as "10.200.3.7". It is allocated from the node's mesh subnet when the task is placed.
   */
  readonly gatewayAddress?: string;
  /** The generic resources assigned to the task when it is placed. */
  readonly genericResources?: readonly GenericResource[];
  /** The service's allocated ports at the time the task was created. */
  readonly ports: readonly PortConfig[];
  /** The earliest time at which a task with the desired state `ready` is promoted to `running`. */
  readonly startAfter?: Instant;
  /** Set after an interruption, or a failure on a full disk. Replacements inherit it. See host-recovery.ts. */
  readonly recoveryEndsAt?: Instant;
  /**
   * The predecessor task, which must stop before this task is promoted to `running`. The wait ends early if the
   * predecessor's node is gone or fails to stop the predecessor.
   */
  readonly startAfterTask?: TaskId;
  /** The time when the managers asked the task to stop. */
  readonly stoppingSince?: Instant;
  /**
   * The node that stores the volume data of the task's replica slot. The task can run only on this node, and stays
   * pending while the node is unavailable.
   */
  readonly homeId?: NodeId;
  /**
   * Identifies the Docker data directory that the node used when the task was placed. If the node now uses another
   * directory, the worker rejects the task, because the task would start with empty volumes.
   */
  readonly volumeStoreId?: string;
  /** The state of the task's volumes when the task was placed. The worker rejects the task if that state is outdated. */
  readonly expectedVolumes?: readonly {
    readonly name: string;
    readonly hasData: boolean;
    /** See `Volume.decidedAt`. */
    readonly decidedAt: Instant;
    /** See `VolumeIds`. */
    readonly directoryId?: string;
    readonly randomId?: string;
    /** The time of the mark that the node has reported for the last decision. */
    readonly markedAt?: Instant;
    /** Set for a host path that other nodes have on a network file system. */
    readonly isRemote?: true;
  }[];
  /** The slot's anonymous volumes. The task inherits them, and its node adds the volumes that it creates. */
  readonly anonymousVolumes?: readonly DataMount[];
  /**
   * Set on a replica's newest task if the replica was stopped for a volume move or a backup run (see `SlotLock`). A new
   * task is created once the move or backup run no longer needs the replica to be stopped.
   */
  readonly wasHeld?: boolean;
  /** The restart attempt number and the last error, after repeated failures. */
  readonly restart?: TaskRestart;
  /**
   * The time when the task's node went down. The task's actual state has been unknown since then. The next status
   * report for the task clears this field, unless the report has a terminal state.
   */
  readonly away?: Instant;
  /**
   * Set if the task may still be running, although a user has given up its volume data or it is withdrawn. All nodes
   * reject traffic to the task, and its addresses stay reserved, until its node confirms the stop or is removed.
   */
  readonly isAbandoned?: true;
  readonly withdrawal?: Withdrawal;
  /**
   * Set if the task must move because its node is overcommitted. Older tasks have priority and stay on the node. The
   * task keeps running until its replacement is running.
   */
  readonly crowded?: boolean;
  /**
   * Set if the task was placed on the node that had all other replicas. Only a service with such a task is spread again
   * by default, so an upgrade from a version without this field moves nothing.
   */
  readonly colocated?: boolean;
  /**
   * Set if the managers stopped the task while its desired state was still `ready`. The task was never allowed to
   * start, so it is not running, regardless of what its node reports.
   */
  readonly neverStarted?: boolean;
  /** The old task on another node that this task replaces. The old task is stopped once this task is running. */
  readonly replaces?: TaskMove;
}

export interface TaskMove {
  readonly taskId: TaskId;
  /**
   * In an `evacuation`, the old task's node is no longer eligible. If that node becomes eligible again before the new
   * task is running, the move is cancelled.
   */
  readonly reason: "evacuation" | "rebalance";
}

export interface TaskRestart {
  /** 1 for the first restart. */
  readonly attempt: number;
  readonly error: string;
  /** The first failure of the current outage. The task history is too short to show it. */
  readonly since?: Instant;
  /** The nodes that failed to start the previous attempts, and were left for another node without a backoff. */
  readonly failedOn?: readonly NodeId[];
  /** Set after a failed start if the slot has started a container with the same spec before. */
  readonly hasRun?: boolean;
}

export interface NetworkAttachment {
  readonly networkId: NetworkId;
  /** Includes the prefix length, such as "10.0.1.3/24". */
  readonly address: string;
  /** Set on dual-stack networks. Includes the prefix length. */
  readonly ipv6Address?: string;
  readonly aliases: readonly string[];
  /** The user's network driver options for this endpoint. */
  readonly driverOptions?: Labels;
}

export interface TaskStatus {
  readonly state: TaskState;
  readonly timestamp: Instant;
  readonly message: string;
  readonly error?: string;
  /** The machine-readable form of `error`, for a task that is waiting for a node or an address. */
  readonly blocked?: BlockedReason;
  /**
   * Describes an image pull problem that is not fatal for the task. The pull is being retried, the task uses the
   * node's cached image, or the cluster's image cache has failed.
   */
  readonly imageWarning?: string;
  readonly containerId?: string;
  readonly pid?: number;
  readonly exitCode?: number;
  /** The host-mode ports that were actually bound. */
  readonly hostPorts?: readonly PortConfig[];
  /** Set in the `starting` state when the container is running and the worker is waiting for it to open its ports. */
  readonly isStarted?: boolean;
  /** A starting task waits for these ports. A running task gets no requests from the routes that use them. */
  readonly closedPorts?: ClosedPorts;
  /** The results of the `ready` and `primary` checks. Set only while the task is running and not interrupted. */
  readonly checks?: CheckStatuses;
  /** The container's hostname with templates expanded, for DNS. Absent if the hostname is the container's short id. */
  readonly hostname?: string;
  /** The name of a standalone container, for DNS. */
  readonly containerName?: string;
  /**
   * Whether a standalone container is currently not running (created or stopped). The task's state stays `running` for
   * as long as the container exists.
   */
  readonly isStopped?: boolean;
  /**
   * Set if the host or the engine has stopped the container, until the task is ready again. The state stays `running`
   * in the meantime. A `failed` task with this field could not be resumed.
   */
  readonly isInterrupted?: boolean;
  /**
   * Set on the new task of an update until its node confirms that the task has passed the monitor period. A terminated
   * task with this field has not passed it.
   */
  readonly isMonitored?: boolean;
  /** The time when the task was first seen running. Update monitoring and restart windows start at this time. */
  readonly runningAt?: Instant;
}

/**
 * The reason why a task cannot be placed. Managers use only this value for their decisions, so the user-facing message
 * can safely be reworded.
 */
export type BlockedReason =
  | { readonly kind: "noNode"; readonly filters: readonly FilterName[] }
  | { readonly kind: "networkFull"; readonly networkId: NetworkId };

/** The scheduler filters that can reject a node for a task. */
export type FilterName =
  | "availability"
  | "resources"
  | "plugins"
  | "constraints"
  | "platform"
  | "hostPort"
  | "maxReplicas"
  | "address"
  | "networks"
  | "together"
  | "apart"
  | "version"
  | "disk"
  | "condition";

/** Observed task states in lifecycle order. States only move forward. The numbers match Docker's swarmkit. */
export const taskStates = {
  new: 0,
  pending: 64,
  assigned: 192,
  accepted: 256,
  preparing: 320,
  ready: 384,
  starting: 448,
  running: 512,
  complete: 576,
  shutdown: 640,
  failed: 704,
  rejected: 768,
  remove: 800,
  orphaned: 832,
} as const;
export type TaskState = keyof typeof taskStates;

/** The desired task state, which only moves forward: ready → running → complete (jobs) → shutdown → remove. */
export type DesiredState = "ready" | "running" | "complete" | "shutdown" | "remove";

/** Comparator that orders states by lifecycle position. */
export function compareStates(left: TaskState | DesiredState, right: TaskState | DesiredState): number {
  return taskStates[left] - taskStates[right];
}

/**
 * Returns whether the task has been placed on a node. A placed task is sent to the node and counts towards its load.
 */
export function isAssigned({ status }: Pick<Task, "status">): boolean {
  return taskStates[status.state] >= taskStates.assigned;
}

/**
 * Returns whether the task is in a terminal state: its container has stopped permanently or never ran, and no more
 * reports will follow.
 */
export function isTerminal(task: { readonly status: Pick<TaskStatus, "state"> }): boolean {
  return taskStates[task.status.state] > taskStates.running;
}

/** Returns whether the task completed or failed. False for a task that was orphaned or that the managers stopped. */
export function exitedOnItsOwn({ status }: { readonly status: Pick<TaskStatus, "state"> }): boolean {
  return status.state === "failed" || status.state === "rejected" || status.state === "complete";
}

/**
 * Returns whether the task's desired state is `ready`, `running` or `complete`. Such a task occupies its replica slot
 * and counts towards its node's load and reservations.
 */
export function isDesiredAlive(task: Task): boolean {
  return taskStates[task.desiredState] <= taskStates.complete;
}

/** Returns whether the task was last reported as running and should keep running. */
export function isRunning({ desiredState, status }: Task): boolean {
  return desiredState === "running" && status.state === "running" && status.isInterrupted !== true;
}

/**
 * Returns whether the task was last reported as running, and did not fail its `ready` check. A check that has never
 * passed since its label changed does not count, because a typing error must not allow stopping healthy members.
 */
export function isUp({ status }: Task): boolean {
  const ready = status.checks?.ready;
  return status.state === "running" && (ready?.isPassing !== false || ready.keepsTraffic === true);
}

/** Returns the time at which the task started running, or last started to pass its `ready` check. */
export function getUpSince({ status }: Task): Instant {
  return Math.max(status.runningAt ?? status.timestamp, status.checks?.ready?.since ?? 0);
}

/** Returns whether the task is running on a reachable node, and does not fail its `ready` check. */
export function isAvailable(task: Task): boolean {
  return isRunning(task) && task.away === undefined && isUp(task);
}

/** Returns whether the task is neither shutting down nor terminal. */
export function isLive(task: Task): boolean {
  return isDesiredAlive(task) && !isTerminal(task);
}

/**
 * Whether the task may be running. This is true if the node was instructed to start the task and has not reported that
 * the task terminated.
 */
export function mayBeRunning(task: Task): boolean {
  return isAssigned(task) && !isTerminal(task) && task.desiredState !== "ready" && task.neverStarted !== true;
}

/** Returns whether this is a prepared replacement task that will start once its predecessor has stopped. */
export function isSuccessor(task: Task): task is Task & { readonly startAfterTask: TaskId } {
  return task.desiredState === "ready" && task.startAfterTask !== undefined && !isTerminal(task);
}

/** Returns the task marked as orphaned because its node was removed from the swarm. */
export function markOrphaned(task: Task, now: Instant): Task {
  const message = "Task belonged to a node that has been deleted";
  return { ...task, status: { ...task.status, state: "orphaned", timestamp: now, message } };
}

/** Sets `isAbandoned` on a task that may still have clients. */
export function markAbandoned(task: Task): Task {
  return mayBeRunning(task) && !isCommand(task) ? { ...task, isAbandoned: true } : task;
}

/** Whether the task's addresses must not be given to another task. */
export function holdsAddresses(task: Task): boolean {
  return !isTerminal(task) || task.isAbandoned === true;
}

/** Whether the task's creation used an attempt of the restart policy. Only restarts set `startAfter`. */
export function isAttempt(task: Task): boolean {
  const isCausedByHost = replacesLostTask(task) || task.recoveryEndsAt !== undefined || failedOnFullDisk(task);
  return task.startAfter !== undefined && !isCausedByHost;
}

/** Such a failure is the host's fault, so it must not use up the attempts of the application. */
export function failedOnFullDisk(task: Task): boolean {
  return isTerminal(task) && isDiskFullError(task.status.error ?? "");
}

export function isUnplacedReplacement(task: Task): boolean {
  return replacesLostTask(task) && !isAssigned(task);
}

export function compareByAge(left: Task, right: Task): number {
  return left.meta.createdAt - right.meta.createdAt || (left.id < right.id ? -1 : 1);
}

export function hasFailed({ status }: Task): boolean {
  return status.state === "failed" || status.state === "rejected";
}
