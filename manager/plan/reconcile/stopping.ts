import { type Instant, nanosPerMs, never } from "../../../base/clock.ts";
import type { NodeId } from "../../../base/id.ts";
import { times } from "../../../base/limit.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getUpdateOrder } from "../../../model/labels/update-order.ts";
import type { Service } from "../../../model/service/service.ts";
import { isDesiredAlive, isTerminal, type Task } from "../../../model/task/task.ts";
import { getReplacementTime, mayRun } from "./down-node.ts";

/*
 * Unless a service updates start-first, two tasks in a slot never run concurrently: a new task waits for the old task
 * to stop, however long its grace period is. This file defines when that wait ends if the old task's termination is
 * never reported.
 */

interface ServiceContext {
  readonly service: Service;
  readonly view: View;
}

/** Whether the service's new tasks wait for all stopping tasks in their slot. */
export function waitsForAll({ spec, updateStatus }: Service): boolean {
  const isRollback = updateStatus?.state === "rollback_started" || updateStatus?.state === "rollback_paused";
  return getUpdateOrder(spec, isRollback ? spec.RollbackConfig : spec.UpdateConfig) !== "start-first";
}

/** Whether the task was asked to stop and its termination has not been reported. */
export function isStopping(task: Task): boolean {
  return !isDesiredAlive(task) && mayRun(task);
}

/**
 * Returns when a successor may start even though this task's termination has not been reported, or `never` if it must
 * wait for the report. A successor on the node with the slot's volume data (`homeId`) always waits.
 */
export function getPresumedStopTime(task: Task, { service, view }: ServiceContext, homeId?: NodeId): Instant {
  const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
  if (isTerminal(task) || node === undefined) return 0;
  if (node.id === homeId) return never;
  if (node.status.state !== "down") return homeId === undefined ? getUnkillableTime(task) : never;
  // A user who drains a down node does not expect it to return. A service that keeps tasks until their node returns
  // does so only for desired tasks.
  const dueAt = getReplacementTime(service, node);
  return node.spec.Availability === "drain" || dueAt === never ? 0 : dueAt;
}

/**
 * Returns when the task is considered unkillable. Current workers report this. Older workers do not, so they get a day
 * after the grace period.
 */
function getUnkillableTime(task: Task): Instant {
  const { StopGracePeriod = times.stopGraceMs * nanosPerMs } = task.spec.ContainerSpec;
  return isUnkillable(task) ? 0 : (task.stoppingSince ?? 0) + StopGracePeriod / nanosPerMs + times.orphanMs;
}

/**
 * Whether the worker reports that the task is still running after being killed. Workers report no other errors for a
 * stopping task.
 */
export function isUnkillable(task: Task): boolean {
  return isStopping(task) && task.status.error !== undefined;
}
