import type { Instant } from "../../../base/clock.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import type { Node } from "../../../model/node/node.ts";
import type { Service } from "../../../model/service/service.ts";
import { isAssigned, isDesiredAlive, isTerminal, type Task } from "../../../model/task/task.ts";
import { placeOf } from "../index/slot.ts";
import type { Action } from "./action.ts";

/** When tasks of a node that is down are replaced; Infinity for never. */
export function givenUpAt(service: Service, node: Node): Instant {
  const { onLost } = getServiceSettings(service.spec);
  return onLost.kind === "replace" ? (node.status.downSince ?? 0) + onLost.afterMs : Number.POSITIVE_INFINITY;
}

/**
 * Whether the service still counts on the node: it is up, or has not been down for long enough to replace its tasks.
 */
export function isHeld(service: Service, node: Node, now: Instant): boolean {
  return node.status.state !== "down" || givenUpAt(service, node) > now;
}

/**
 * Marks tasks that may run on nodes that are down as away, so that no requests are sent to them. A task's next report
 * removes the mark.
 */
export function markAway(
  looked: readonly { readonly task: Task; readonly node: Node | undefined }[],
): readonly Action[] {
  return looked.flatMap(({ task, node }): readonly Action[] => {
    if (node?.status.state !== "down" || task.away !== undefined || !mayRun(task)) return [];
    return [{ kind: "away", task, since: node.status.downSince ?? 0 }];
  });
}

/**
 * The surplus tasks of a slot that was filled again while a task of it was away. Of the tasks that are not away, the
 * oldest that runs stays. A task that is to replace it is no surplus either. Older tasks that are still away may come
 * back, and are then the ones that stay.
 */
export function surplusOf(tasks: readonly Task[]): readonly Task[] {
  const live = tasks.filter((task) => !isTerminal(task));
  const heir = live.find((task) => task.status.state === "running" && task.away === undefined);
  if (heir === undefined) return [];
  const others = [...live.filter((task) => task !== heir && task.away === undefined), ...awayAfter(live, heir)];
  return others.filter((task) => task.specVersion === heir.specVersion && task.replaces !== heir.id);
}

function awayAfter(live: readonly Task[], heir: Task): readonly Task[] {
  return live.slice(live.indexOf(heir) + 1).filter((task) => task.away !== undefined);
}

/** For a fenced service, the tasks by slot that may still run somewhere. Empty for any other service. */
export function writersOf(service: Service, tasks: readonly Task[]): ReadonlyMap<unknown, readonly Task[]> {
  return isFenced(service) ? Map.groupBy(tasks.filter(mayRun), (task) => placeOf(service, task)) : new Map();
}

export function isFenced({ spec }: Pick<Service, "spec">): boolean {
  return getServiceSettings(spec).onLost.kind === "fence";
}

/**
 * Whether a task is given up after its node has been down for a day. It is not if its service waits for the node's
 * return.
 */
export function isGivenUpInTime(task: Task, service: Service | undefined): boolean {
  if (service === undefined) return true;
  const { kind } = getServiceSettings(service.spec).onLost;
  return kind !== "fence" && !(kind === "keep" && isDesiredAlive(task));
}

/** Whether the task may be running: its node was told to start it, and nobody has reported its end. */
export function mayRun(task: Task): boolean {
  return isAssigned(task) && !isTerminal(task) && task.desiredState !== "ready" && task.neverStarted !== true;
}
