import { type Instant, nanosPerMs, never } from "../../../base/clock.ts";
import type { NodeId } from "../../../base/id.ts";
import { times } from "../../../base/limit.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getUpdateOrder } from "../../../model/labels/update-order.ts";
import type { Service } from "../../../model/service/service.ts";
import { isDesiredAlive, isTerminal, type Task } from "../../../model/task/task.ts";
import { givenUpAt, mayRun } from "./away.ts";

/*
 * Unless a service is updated start-first, two tasks of a slot never run side by side: a new task waits for the end of
 * the one that was asked to stop, however long its grace period is. This file says what else ends the wait if nobody
 * reports the old task's end.
 */

interface Scene {
  readonly service: Service;
  readonly view: View;
}

/** Whether a new task of the service waits for all tasks of its slot that are still stopping. */
export function waitsForAll({ spec, updateStatus }: Service): boolean {
  const isBack = updateStatus?.state === "rollback_started" || updateStatus?.state === "rollback_paused";
  return getUpdateOrder(spec, isBack ? spec.RollbackConfig : spec.UpdateConfig) !== "start-first";
}

/** Whether the task was asked to stop and nobody has reported its end. */
export function isStopping(task: Task): boolean {
  return !isDesiredAlive(task) && mayRun(task);
}

/**
 * From when on another task may start although nobody has reported this task's end; `never` if it has to wait for that.
 * A task that follows on the node with the slot's volume data (`homeId`) always has to wait.
 */
export function overAt(task: Task, { service, view }: Scene, homeId?: NodeId): Instant {
  const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
  if (isTerminal(task) || node === undefined) return 0;
  if (node.id === homeId) return never;
  if (node.status.state !== "down") return homeId === undefined ? endlessAt(task) : never;
  // Users who drain a node that is down do not expect it to return. And a service that keeps tasks for their node's
  // return does so only while they are wanted.
  const dueAt = givenUpAt(service, node);
  return node.spec.Availability === "drain" || dueAt === never ? 0 : dueAt;
}

/**
 * From when on the task counts as one that nobody can end. Workers report that. A worker of a former version does not,
 * and has a day after the grace period.
 */
function endlessAt(task: Task): Instant {
  const { StopGracePeriod = times.stopGraceMs * nanosPerMs } = task.spec.ContainerSpec;
  return isUnkillable(task) ? 0 : (task.stoppingSince ?? 0) + StopGracePeriod / nanosPerMs + times.orphanMs;
}

/**
 * Whether the worker reports that the task still runs although it was killed. Workers report no other error for a task
 * that is stopping.
 */
export function isUnkillable(task: Task): boolean {
  return isStopping(task) && task.status.error !== undefined;
}
