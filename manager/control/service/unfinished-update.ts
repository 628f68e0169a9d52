import type { Instant } from "../../../base/clock.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { isStopped } from "../../../model/labels/stopped.ts";
import { switchLabel } from "../../../model/labels/takeover.ts";
import { isHeld, isReplica } from "../../../model/release/hold.ts";
import { getProvenAt, getStableAt } from "../../../model/service/crash-loop.ts";
import { mountsData } from "../../../model/service/mount-kind.ts";
import { type ConfiguredService, isUpdatePaused } from "../../../model/service/service.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { isAvailable, isLive, type Task } from "../../../model/task/task.ts";
import type { Draft } from "../../store/draft.ts";
import { keepServingSpec, type UpdateOptions } from "./held-update.ts";

/*
 * Changes during an unfinished rolling update or rollback, mainly those that replace no tasks, such as scaling. Clients
 * ignore a status that started before their request, so a status that they must report gets a new start time.
 */

/**
 * Makes such a change part of the unfinished update. The rollback target would otherwise become the spec that is still
 * being rolled out, and that may be broken.
 */
export function joinUnfinishedUpdate(
  draft: Draft,
  before: ConfiguredService,
  next: ConfiguredService,
  { now, isRetry }: UpdateOptions,
): ConfiguredService {
  const { specVersion, previousSpec, spec, updateStatus } = before;
  if (updateStatus === undefined || isHeld(before)) return next;
  // The temporary specs of `skein takeover` must not remain as the rollback target.
  const isTakeover = [previousSpec, spec].some((item) => item?.Labels?.[switchLabel] !== undefined);
  if (isTakeover || isStopped(next.spec) || isHeld(next)) return next;
  if (next.specVersion !== specVersion) return isUnproven(draft, before, now) ? keepServingSpec(before, next) : next;
  const hasSamePorts = isSame(listRoutePorts(before), listRoutePorts(next));
  const joined = isReplacingTasks(before) || previousSpec === undefined ? keepServingSpec(before, next) : next;
  // The client of the failed update is still waiting for the result of the rollback.
  if (updateStatus.state === "rollback_started" && hasSamePorts) return { ...joined, updateStatus };
  const requestsRetry =
    // Users of stacks also deploy in order to scale.
    (isRetry && isSame(spec.Mode, next.spec.Mode)) ||
    !hasSamePorts ||
    next.registryAuth !== before.registryAuth ||
    !isSame(spec.UpdateConfig, next.spec.UpdateConfig);
  if (!requestsRetry && isPausedMidway(draft, before) && !isSafeToResume(draft, next, now))
    return { ...joined, updateStatus: { ...updateStatus, startedAt: now } };
  return isReplacingTasks(before) ? { ...joined, ...getResumedStatus(draft, before, now) } : next;
}

/** Whether tasks of the previous spec still run, and no new task of the update has passed the monitor period. */
function isUnproven(draft: Draft, service: ConfiguredService, now: Instant): boolean {
  if (service.updateStatus?.state !== "updating" || !isReplacingTasks(service)) return false;
  const hasOldTask = [...draft.tasksOfService(service.id)].some(
    (task) => isReplica(task) && isAvailable(task) && task.specVersion === service.previousSpecVersion,
  );
  // A task with data may have converted it, which a rollback checks only against the latest two specs.
  const mayBeNeeded = (task: Task): boolean =>
    mountsData(task.spec) || getProvenAt(task, [], service.spec.UpdateConfig) <= now;
  return hasOldTask && !listNewTasks(draft, service).some(mayBeNeeded);
}

/** A change of a route's port can also pause, but replaces no tasks. */
function isPausedMidway(draft: Draft, service: ConfiguredService): boolean {
  if (service.updateStatus?.state === "rollback_paused") return true;
  return isUpdatePaused(service) && (isReplacingTasks(service) || hasOldReplicas(draft, service));
}

function hasOldReplicas(draft: Draft, { id, specVersion }: ConfiguredService): boolean {
  return [...draft.tasksOfService(id)].some(
    (task) => isReplica(task) && isLive(task) && task.specVersion !== specVersion,
  );
}

/** The planner starts an update only for outdated tasks, but the last new task must also be monitored. */
export function getResumedStatus(
  draft: Draft,
  service: ConfiguredService,
  now: Instant,
): Pick<ConfiguredService, "updateStatus"> {
  if (!isReplacingTasks(service) || !listNewTasks(draft, service).some(isLive)) return {};
  return { updateStatus: { state: "updating", startedAt: now, message: "update in progress" } };
}

function isReplacingTasks({
  updateStatus,
  specVersion,
  previousSpecVersion = specVersion,
}: ConfiguredService): boolean {
  return updateStatus !== undefined && !updateStatus.state.endsWith("completed") && previousSpecVersion !== specVersion;
}

/** Whether the new tasks have shown that their spec works after all, or there is no replica left to protect. */
function isSafeToResume(draft: Draft, service: ConfiguredService, now: Instant): boolean {
  const { Mode, UpdateConfig } = service.spec;
  if (Mode?.Replicated?.Replicas === 0) return true;
  const tasks = listNewTasks(draft, service);
  const live = tasks.filter(isLive);
  const getSlot = ({ slot, nodeId }: Task): unknown => (Mode?.Global === undefined ? slot : nodeId);
  const slots = Map.groupBy(tasks, getSlot);
  // One stable task is not enough. During a rollback, it may have been running since before the update.
  if (live.length > 0)
    return live.every((task) => getStableAt(task, slots.get(getSlot(task)) ?? [], UpdateConfig) < now);
  // A one-shot service, as swarm-cronjob runs it, pauses its update by exiting with code 0.
  return !hasOldReplicas(draft, service) && tasks.some(({ status }) => status.state === "complete");
}

function listNewTasks(draft: Draft, { id, specVersion }: ConfiguredService): readonly Task[] {
  return [...draft.tasksOfService(id)].filter((task) => isReplica(task) && task.specVersion === specVersion);
}

function listRoutePorts({ spec }: ConfiguredService): readonly number[] {
  return [...new Set(getServiceSettings(spec).routes.map(({ port }) => port))];
}
