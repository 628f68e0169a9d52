import { type Instant, never } from "../../base/clock.ts";
import { getMaximum } from "../../base/collections.ts";
import { getNodeVolumeSources } from "../labels/volume-affinity.ts";
import { getRequestedService } from "../release/hold.ts";
import { times } from "../shared/limit.ts";
import { isUnhealthyError } from "../shared/unhealthy.ts";
import { isWithinHostRecovery } from "../task/host-recovery.ts";
import { isStartFailure } from "../task/start-failure.ts";
import { compareByAge, isAvailable, type Task } from "../task/task.ts";
import { getFailureAction } from "./failure-action.ts";
import { getMonitorMs } from "./monitor-period.ts";
import type { Service } from "./service.ts";
import type { UpdateConfig } from "./spec.ts";

/* Detects a new version that survives the monitor period, and then keeps crashing. */

/** Covers two crashes and their restart delays. A later crash is less likely to be the fault of the update. */
const crashWatchMs = 120_000;
const minCrashes = 2;
/** Covers the watch, a reboot at its end, and the host recovery. A node does not report when it went down. */
const maxWatchDelayMs = 3 * crashWatchMs;

/** Whether a crash loop in the slot would still trigger the failure action of the service's last update. */
export function isUnderCrashWatch(service: Service, slotTasks: readonly Task[], now: Instant): boolean {
  const { spec, updateStatus: status, specVersion, previousSpecVersion = specVersion } = service;
  if (!watchesCrashes(spec.UpdateConfig) || previousSpecVersion === specVersion) return false;
  if (status?.state === "updating") return true;
  if (status?.state !== "completed") return false;
  const { completedAt = 0 } = status;
  // Crashes do not count while a host recovers, so the watch starts again afterwards.
  const recoveries = slotTasks.map(({ recoveryEndsAt = 0 }) => recoveryEndsAt);
  const startedAt = getMaximum([completedAt, ...recoveries.filter((at) => at <= completedAt + maxWatchDelayMs)]);
  return now <= startedAt + crashWatchMs && !wouldRemountVolume(service);
}

/**
 * Once an update has completed, the volumes that it has unmounted may have outdated data. Authorization also assumes
 * that they are out of the service's reach (see `listReachableVolumes`).
 */
function wouldRemountVolume(service: Service): boolean {
  const { spec, previousSpec } = getRequestedService(service);
  if (getFailureAction(spec) !== "rollback" || previousSpec === undefined) return false;
  const mounted = getNodeVolumeSources(spec.TaskTemplate);
  return getNodeVolumeSources(previousSpec.TaskTemplate).some((source) => !mounted.includes(source));
}

/** A period below the default asks for less monitoring. A longer period must never detect less than the default. */
function watchesCrashes(config: UpdateConfig = {}): boolean {
  return getMonitorMs(config) >= times.updateMonitorMs && config.FailureAction !== "continue";
}

/** Whether the task fails an update under watch. An unhealthy task has already failed several checks in a row. */
export function isCrashLooping(task: Task, slotTasks: readonly Task[]): boolean {
  return isRepeatedCrash(task, slotTasks) || (isEarlyCrash(task) && isUnhealthyError(task.status.error));
}

/** Whether the task has crashed soon after its start, like the previous task of its slot. */
function isRepeatedCrash(task: Task, slotTasks: readonly Task[]): boolean {
  if (!isEarlyCrash(task)) return false;
  const previous = findPreviousTask(task, slotTasks);
  // The first attempt may follow a crash of the old version, so without task history it takes one more crash.
  return previous === undefined ? (task.restart?.attempt ?? 0) >= minCrashes : isEarlyCrash(previous);
}

/**
 * Returns the time at which a running task has passed the monitor period, or `never` if the task is not running. In a
 * crash loop, the task must run twice as long as the previous task did.
 */
export function getStableAt(task: Task, slotTasks: readonly Task[], config: UpdateConfig | undefined): Instant {
  if (!isAvailable(task)) return never;
  const previous = watchesCrashes(config) ? findPreviousTask(task, slotTasks) : undefined;
  const loopMs = previous !== undefined && isRepeatedCrash(previous, slotTasks) ? 2 * getUptimeMs(previous) : 0;
  const { runningAt, timestamp } = task.status;
  return (runningAt ?? timestamp) + Math.max(getMonitorMs(config), Math.min(loopMs, crashWatchMs));
}

/**
 * Like `getStableAt`, but `never` until the task's node confirms it. The time alone proves nothing while the node
 * cannot report, or while a health check hangs.
 */
export function getProvenAt(task: Task, slotTasks: readonly Task[], config: UpdateConfig | undefined): Instant {
  return task.status.isMonitored === true ? never : getStableAt(task, slotTasks, config);
}

/** Returns the task that this task has restarted, if it had the same spec and is still in the task history. */
function findPreviousTask(task: Task, slotTasks: readonly Task[]): Task | undefined {
  if (task.restart === undefined) return undefined;
  return slotTasks
    .filter((other) => other.specVersion === task.specVersion && compareByAge(other, task) < 0)
    .sort(compareByAge)
    .at(-1);
}

/** A failed start, or an exit while the node was down or recovering, may be the node's fault. */
function isEarlyCrash(task: Task): boolean {
  const hasCrashed = task.status.state === "failed" && !isStartFailure(task) && task.away === undefined;
  return hasCrashed && !isWithinHostRecovery(task) && getUptimeMs(task) <= crashWatchMs;
}

/** Returns how long a terminated task was running. */
function getUptimeMs({ status: { timestamp, runningAt = timestamp } }: Task): number {
  return timestamp - runningAt;
}
