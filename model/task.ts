import type { Instant } from "../base/clock.ts";
import type { NetworkId, NodeId, ServiceId, TaskId } from "../base/id.ts";
import type { Labels, Meta } from "./meta.ts";
import type { GenericResource, PortConfig, TaskSpec } from "./service-spec.ts";

/**
 * One container of a service. Its spec, service, slot and, once set, node never change: a change creates a new task.
 * docs/internals/tasks.md tells how tasks follow each other.
 */
export interface Task {
  readonly id: TaskId;
  readonly meta: Meta;
  readonly serviceId: ServiceId;
  readonly serviceName: string;
  readonly serviceLabels: Labels;
  /** From 1 for replicated services. 0 for global ones, where the node takes the place of a slot. */
  readonly slot: number;
  readonly nodeId?: NodeId;
  readonly spec: TaskSpec;
  readonly specVersion: number;
  readonly jobIteration?: number;
  readonly desiredState: DesiredState;
  readonly status: TaskStatus;
  readonly attachments: readonly NetworkAttachment[];
  /**
   * The container's address on the gateway network, from its node's part of the mesh pool; set with the node. No
   * prefix: "10.200.3.7".
   */
  readonly gatewayAddress?: string;
  /** The task's share of its node's generic resources; set with the node. */
  readonly genericResources?: readonly GenericResource[];
  /** The service's ports as allocated when this task was made. */
  readonly ports: readonly PortConfig[];
  /** A task with the desired state `ready` is promoted to `running` no earlier than this … */
  readonly startAfter?: Instant;
  /** … and not before the task with this id has stopped (or its node is gone, or cannot end it). */
  readonly startAfterTask?: TaskId;
  /** Since when managers want the task to stop. */
  readonly stoppingSince?: Instant;
  /**
   * The node that has the volume data of the task's slot. The task waits for this node, which is its `nodeId` from the
   * beginning.
   */
  readonly homeId?: NodeId;
  /**
   * The volume store of the task's node when the task was placed. A worker with another store rejects the task, which
   * would start there with empty volumes.
   */
  readonly volumeStoreId?: string;
  /** The number of this restart after repeated failures, and the last failure. */
  readonly restart?: TaskRestart;
  /**
   * Since when the task's node is down, so that nobody knows whether the task runs. The task's next report removes
   * this, unless it says that the task has ended.
   */
  readonly away?: Instant;
  /**
   * The task's node has too little for all reservations there, and older tasks come first. The task runs until its
   * replacement runs.
   */
  readonly crowded?: boolean;
  /** The task was given up before managers wanted it to run. So it runs nowhere, whatever its node still reports. */
  readonly neverStarted?: boolean;
  /** Created by an update, not by a restart, so that it counts for the update's failure ratio. */
  readonly byUpdate?: boolean;
  /** The task on another node that stops when this one runs. */
  readonly replaces?: TaskId;
  /**
   * Set if `replaces` is there because that task's node may no longer run it. If the node may run it again before this
   * task runs, this task is withdrawn.
   */
  readonly evacuates?: boolean;
}

export interface TaskRestart {
  /** 1 for the first restart. */
  readonly attempt: number;
  readonly error: string;
}

export interface NetworkAttachment {
  readonly networkId: NetworkId;
  /** With prefix length: "10.0.1.3/24". */
  readonly address: string;
  /** On a dual-stack network; with prefix length. */
  readonly ipv6Address?: string;
  readonly aliases: readonly string[];
  /** What the user tells the engine's network driver about this endpoint. */
  readonly driverOptions?: Labels;
}

export interface TaskStatus {
  readonly state: TaskState;
  readonly timestamp: Instant;
  readonly message: string;
  readonly error?: string;
  /**
   * For a task that waits for a node or an address: what `error` says, in a form for managers. Missing in rows of older
   * versions.
   */
  readonly blocked?: Blocked;
  /** A pull problem that does not fail the task: the pull is being retried, or the task uses the node's cached image. */
  readonly imageWarning?: string;
  readonly containerId?: string;
  readonly pid?: number;
  readonly exitCode?: number;
  /** Host-mode ports as bound. */
  readonly hostPorts?: readonly PortConfig[];
  /** In the state `starting`: the container runs, and the worker waits for the container to open its ports. */
  readonly isStarted?: boolean;
  /** The container's hostname with templates expanded, for DNS. Absent if the hostname is the container's short id. */
  readonly hostname?: string;
  /** The name of a standalone container, for DNS. */
  readonly containerName?: string;
  /** Whether a standalone container is created or stopped. Its task stays `running` for as long as the container exists. */
  readonly isStopped?: boolean;
  /** When the task was first seen running: update monitoring and restart windows count from here. */
  readonly runningAt?: Instant;
}

/** Why a task cannot be placed. Managers decide by this alone, so that the text for users may change. */
export type Blocked = (
  | { readonly kind: "noNode"; readonly filters: readonly FilterName[] }
  | { readonly kind: "networkFull"; readonly networkId: NetworkId }
) & {
  /**
   * A copy of the status's `error`. An older version that writes another `error` leaves this field as it is: if the two
   * differ, `blocked` no longer counts.
   */
  readonly error: string;
};

/** The scheduler's filters: each is a reason why a node does not take a task. */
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
  | "viewSocket"
  | "disk";

/** Observed states in order; they only move forward. The numbers are those of Docker's swarmkit. */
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

/** What managers want; moves forward only: ready → running → complete (jobs) → shutdown → remove. */
export type DesiredState = "ready" | "running" | "complete" | "shutdown" | "remove";

/** Negative, zero or positive as `left` comes before, with or after `right`. */
export function compareStates(left: TaskState | DesiredState, right: TaskState | DesiredState): number {
  return taskStates[left] - taskStates[right];
}

/** Whether the task has been placed. From then on its node knows of it, and it is part of the node's load. */
export function isAssigned({ status }: Pick<Task, "status">): boolean {
  return taskStates[status.state] >= taskStates.assigned;
}

/** Whether the task has ended: its container has stopped for good, or never ran, and nothing more will be reported. */
export function isTerminal(task: Pick<Task, "status">): boolean {
  return taskStates[task.status.state] > taskStates.running;
}

/** Whether the task ended by itself, not because managers stopped it or because its node is gone. */
export function endedByItself({ status }: Pick<Task, "status">): boolean {
  return status.state === "failed" || status.state === "rejected" || status.state === "complete";
}

/** Whether managers want this task alive: then it counts for its slot, its node's load and its reservations. */
export function isWanted(task: Task): boolean {
  return taskStates[task.desiredState] <= taskStates.complete;
}

/** Whether the task runs, as far as is known, and should go on. */
export function isRunning({ desiredState, status }: Task): boolean {
  return desiredState === "running" && status.state === "running";
}

/** Whether the task runs on a node that can be reached, so that its service can count on it. */
export function isAvailable(task: Task): boolean {
  return isRunning(task) && task.away === undefined;
}

/** Whether managers want the task, and it has not ended. */
export function isLive(task: Task): boolean {
  return isWanted(task) && !isTerminal(task);
}

/** Whether this is a live task that is prepared while its predecessor still runs, and starts when that has stopped. */
export function isSuccessor(task: Task): task is Task & { readonly startAfterTask: TaskId } {
  return task.desiredState === "ready" && task.startAfterTask !== undefined && !isTerminal(task);
}
