import { type Instant, never } from "../../../base/clock.ts";
import { getMinimum } from "../../../base/collections.ts";
import type { ReleaseCommand } from "../../../model/release/release-command.ts";
import type { JobRuns } from "../../../model/service/job-run.ts";
import type { RebalanceStatus } from "../../../model/service/rebalance.ts";
import type { UpdateStatus } from "../../../model/service/service.ts";
import type { NodeId, TaskId } from "../../../model/shared/id.ts";
import type { TaskOrigin } from "../../../model/task/origin.ts";
import type { CanaryRole, TaskRole } from "../../../model/task/role.ts";
import type { DesiredState, Task, TaskMove, TaskRestart } from "../../../model/task/task.ts";
import type { Withdrawal } from "../../../model/task/withdrawal.ts";

/**
 * An action that a reconciler requests. Reconcilers are pure functions of the cluster state and the time. They
 * therefore cannot generate IDs or allocate addresses, and `applyActions` does that instead.
 */
export type Action =
  | StartAction
  | { readonly kind: "want"; readonly task: Task; readonly desired: DesiredState }
  | { readonly kind: "away"; readonly task: Task; readonly since: Instant }
  /** Sets `wasHeld`. */
  | { readonly kind: "held"; readonly task: Task }
  | { readonly kind: "withdrawal"; readonly task: Task; readonly withdrawal: Withdrawal | undefined }
  /** Sets `isAbandoned`. */
  | { readonly kind: "fence"; readonly task: Task }
  | { readonly kind: "updateStatus"; readonly status: UpdateStatus | undefined }
  /** Promotes a canary task to a replica, or changes whether it receives traffic. */
  | { readonly kind: "role"; readonly task: Task; readonly role: TaskRole }
  | { readonly kind: "rebalance"; readonly status: RebalanceStatus }
  /** Updates the task that represents a standalone container, so that the task has the same networks as its service. */
  | { readonly kind: "connect"; readonly task: Task }
  /** Removes the service, as if a user had removed it. */
  | { readonly kind: "end" }
  /** Updates the runs of a scheduled job. If `iteration` is set, a new run starts. */
  | { readonly kind: "runs"; readonly runs: JobRuns; readonly iteration?: number }
  /** Rolls back to the previous spec. If that spec is no longer valid, the update is paused instead. */
  | { readonly kind: "rollBack"; readonly message: string; readonly paused: UpdateStatus };

/** Starts a new task in a slot, using the service's current spec. */
export interface StartAction {
  readonly kind: "start";
  readonly slot: number;
  /**
   * The node on which the task must run. This is set for a task that is being moved. It is also set for global
   * services, because they have one slot per node.
   */
  readonly nodeId?: NodeId;
  readonly desired: "ready" | "running" | "complete";
  readonly startAfter?: Instant;
  readonly startAfterTask?: TaskId;
  readonly origin: TaskOrigin;
  readonly recoveryEndsAt?: Instant;
  readonly replaces?: TaskMove;
  readonly restart?: TaskRestart;
  /** The release command that the task runs, if any. The command must succeed before the service's update proceeds. */
  readonly release?: ReleaseCommand;
  readonly canary?: CanaryRole;
}

/**
 * The actions to apply in order, and the time at which to reconcile again even if nothing changes. That time is `never`
 * if no timer is needed.
 */
export interface ReconcileResult {
  readonly actions: readonly Action[];
  readonly wakeAt: Instant;
}

export const noActions: ReconcileResult = { actions: [], wakeAt: never };

export function mergeResults(results: readonly ReconcileResult[]): ReconcileResult {
  return {
    actions: results.flatMap((result) => result.actions),
    wakeAt: getMinimum(results.map((result) => result.wakeAt)),
  };
}

/**
 * Returns actions that advance the tasks' desired states to `desired`. Tasks already at or past that state are skipped.
 */
export function setDesiredStates(tasks: readonly Task[], desired: DesiredState): readonly Action[] {
  return tasks
    .filter((task) => isLaterState(task.desiredState, desired))
    .map((task) => ({ kind: "want", task, desired }) as const);
}

export function isLaterState(from: DesiredState, to: DesiredState): boolean {
  return order[from] < order[to];
}

const order: Readonly<Record<DesiredState, number>> = { ready: 0, running: 1, complete: 2, shutdown: 3, remove: 4 };
