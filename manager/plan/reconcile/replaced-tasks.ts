import { getServiceSettings } from "../../../model/labels/settings.ts";
import { insistsOnStartFirst } from "../../../model/labels/update-order.ts";
import { mountsData } from "../../../model/service/mount-kind.ts";
import { isAssigned, isAvailable, isLive, isSuccessor, isUp, type Task } from "../../../model/task/task.ts";
import type { Slot } from "../index/slot.ts";
import { type Action, type StartAction, setDesiredStates } from "./action.ts";
import { blocksSchedulingOf, canStopPredecessor, lacksRoom } from "./handover.ts";
import type { ReconcileContext } from "./loss.ts";
import { isOutdated } from "./outdated.ts";
import { isAboutToStop } from "./stopping.ts";
import { getOwnUpdateConfig, getUpdateConfig } from "./update-config.ts";

/**
 * Stops the old tasks of a slot once the new task is prepared. With start-first, the old tasks are stopped only once
 * the new task is ready. Rolling back a forced restart or a placement change can leave several tasks that match the
 * current spec. In that case the oldest running task is kept.
 */
export function stopReplacedTasks(
  slot: Slot,
  { service, view, now, disruptionBudget }: Omit<ReconcileContext, "clusterIndex">,
  awaitsRoom: boolean,
): readonly Action[] {
  const live = slot.wanted.filter(isLive);
  const old = live.filter((task) => isOutdated(task, service, view));
  const upToDateTasks = live.filter((task) => !old.includes(task));
  const survivor =
    [isAvailable, isUp, hasRunningState].flatMap((is) => upToDateTasks.filter(is))[0] ?? upToDateTasks[0];
  if (survivor === undefined) return setDesiredStates(findSupersededSuccessors(old), "shutdown");
  // After a superseded update, the task that stands by is the first to make room.
  const standbyTasks = lacksRoom(survivor) ? old.filter(isAvailable).slice(0, -1) : [];
  if (standbyTasks.length > 0) return setDesiredStates(standbyTasks, "shutdown");
  const config = getUpdateConfig({ service, view }, service.updateStatus);
  const isInTheWay = (task: Task): boolean =>
    blocksSchedulingOf(task, survivor) ||
    (isAssigned(task) && lacksRoom(survivor) && !insistsOnStartFirst(service.spec, getOwnUpdateConfig(service)));
  // A task that is already stopping frees its room without an outage.
  const stopping = slot.tasks.filter((task) => isAboutToStop(task, { service, view }, now));
  const obstacle = getServiceSettings(service.spec).requiresAllReplicas
    ? undefined
    : [...stopping, ...(awaitsRoom ? [] : old)].find(isInTheWay);
  if (obstacle !== undefined) {
    const { restart } = survivor;
    const count = restart === undefined ? {} : { restart };
    return [
      ...setDesiredStates([survivor], "remove"),
      { ...buildSuccessor(slot), startAfterTask: obstacle.id, ...count },
    ];
  }
  const surplusTasks = findSurplusTasks(upToDateTasks, survivor);
  const mayStop = (task: Task): boolean => {
    if (canTakeOver(survivor, task)) return true;
    if (survivor.desiredState !== "ready") return config.Order !== "start-first";
    // A successor can wait even in the start-first order: for room, for its data, or because the order has changed.
    const isAwaited = config.Order !== "start-first" || task.id === survivor.startAfterTask || mountsData(task.spec);
    return isAwaited && canStopPredecessor(survivor, task, view);
  };
  const done = [...old.filter(mayStop), ...surplusTasks];
  return setDesiredStates(
    done.filter((task) => disruptionBudget.take([task])),
    "shutdown",
  );
}

/** A new task that fails its `ready` check, or whose node is down, replaces only a task that is no better. */
function canTakeOver(next: Task, old: Task): boolean {
  if (next.away !== undefined && isAvailable(old)) return false;
  return isUp(next) || (hasRunningState(next) && !isUp(old));
}

export function hasRunningState({ status }: Task): boolean {
  return status.state === "running";
}

/** Returns the waiting successors whose spec is already outdated and whose predecessor is still live. */
function findSupersededSuccessors(old: readonly Task[]): readonly Task[] {
  return old.filter((task) => isSuccessor(task) && old.some(({ id }) => id === task.startAfterTask));
}

/**
 * Returns the tasks to stop when a slot has several up-to-date tasks. A task that is being moved stops once its
 * successor is running. If no task is being moved, all tasks except `survivor` stop. However, nothing other than a
 * moved task stops while any task is on a down node (`away`), because it is not yet clear which task to keep.
 */
function findSurplusTasks(upToDateTasks: readonly Task[], survivor: Task): readonly Task[] {
  const reachableTasks = upToDateTasks.filter((task) => task.away === undefined);
  const successor = reachableTasks.find(({ replaces }) => reachableTasks.some(({ id }) => id === replaces?.taskId));
  if (reachableTasks.length < upToDateTasks.length) {
    return reachableTasks.filter((task) => task.id === successor?.replaces?.taskId && canTakeOver(successor, task));
  }
  if (successor === undefined) return upToDateTasks.filter((task) => task !== survivor);
  return upToDateTasks.filter((task) => task !== successor && canTakeOver(successor, task));
}

/** Builds a task with the new spec. The task is prepared while its predecessor is still running. */
export function buildSuccessor({ number, nodeId }: Slot): StartAction {
  const place = nodeId === undefined ? {} : { nodeId };
  return { kind: "start", slot: number, ...place, origin: "update", desired: "ready" };
}
