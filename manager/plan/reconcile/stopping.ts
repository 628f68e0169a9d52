import { type Instant, nanosPerMs, never } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { times } from "../../../model/shared/limit.ts";
import { isDesiredAlive, isTerminal, mayBeRunning, type Task } from "../../../model/task/task.ts";
import { getReplicaOrder } from "../../volume/single-writer.ts";
import { getReplacementTime } from "./down-node.ts";
import { getAbandonTime } from "./evacuation.ts";

/*
 * Two tasks in a slot never run concurrently, unless the service uses start-first updates. A new task waits for the old
 * task to stop, no matter how long the stop grace period is. This file defines when that wait ends if the node never
 * reports that the old task has terminated.
 */

interface ServiceContext {
  readonly service: ConfiguredService;
  readonly view: View;
}

/** Whether the service's new tasks wait for all stopping tasks in their slot. */
export function waitsForAllTasks(view: View, service: ConfiguredService): boolean {
  const { spec, updateStatus } = service;
  const isRollback = updateStatus?.state === "rollback_started" || updateStatus?.state === "rollback_paused";
  return getReplicaOrder(view, service, isRollback ? spec.RollbackConfig : spec.UpdateConfig) !== "start-first";
}

/** Whether the task was asked to stop and its termination has not been reported. */
export function isStopping(task: Task): boolean {
  return !isDesiredAlive(task) && mayBeRunning(task);
}

/** Whether the task is stopping, and its node can be expected to report the termination. */
export function isAboutToStop(task: Task, context: ServiceContext, now: Instant): boolean {
  if (!isStopping(task) || task.nodeId === undefined) return false;
  return context.view.node(task.nodeId)?.status.state === "ready" && getPresumedStopTime(task, context) > now;
}

/**
 * Returns the time at which a successor may start without a report that this task has terminated. Returns `never` if
 * the successor must wait for the report. A successor that is pinned to the node with the volume data (`homeId`) always
 * waits.
 */
export function getPresumedStopTime(task: Task, { service, view }: ServiceContext, homeId?: NodeId): Instant {
  const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
  if (isTerminal(task) || node === undefined) return 0;
  if (node.id === homeId) return never;
  if (node.status.state !== "down") {
    if (homeId !== undefined) return never;
    return isUnkillable(task)
      ? 0
      : Math.min(getPresumedKillFailureTime(task), getAbandonTime(task, node, service, view));
  }
  // Do not wait if the down node is drained, because the user does not expect that node to return. Also never wait
  // indefinitely, because `skein.on-lost=keep` applies only to tasks that should still be running.
  const dueAt = getReplacementTime(service, node);
  return node.spec.Availability === "drain" || dueAt === never ? 0 : dueAt;
}

/**
 * Whether the worker reports that the task is still running after being killed. Workers report no other errors for a
 * stopping task.
 */
export function isUnkillable(task: Task): boolean {
  return isStopping(task) && task.status.error !== undefined;
}

/** A worker that reports neither the stop nor a failed kill must not block the slot for more than a day. */
function getPresumedKillFailureTime(task: Task): Instant {
  const { StopGracePeriod = times.stopGraceMs * nanosPerMs } = task.spec.ContainerSpec;
  return (task.stoppingSince ?? 0) + StopGracePeriod / nanosPerMs + times.orphanMs;
}
