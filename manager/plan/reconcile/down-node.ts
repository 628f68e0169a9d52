import type { Instant } from "../../../base/clock.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import type { Node } from "../../../model/node/node.ts";
import type { Service } from "../../../model/service/service.ts";
import {
  isDesiredAlive,
  isTerminal,
  isUnplacedReplacement,
  isUp,
  mayBeRunning,
  type Task,
} from "../../../model/task/task.ts";
import { getSlotKey } from "../index/slot.ts";
import type { Action } from "./action.ts";

/** Returns the time at which the tasks of a down node are replaced, or Infinity if they are never replaced. */
export function getReplacementTime(service: Service, node: Node): Instant {
  const { onLost } = getServiceSettings(service.spec);
  return onLost.kind === "replace" ? (node.status.downSince ?? 0) + onLost.afterMs : Number.POSITIVE_INFINITY;
}

/**
 * Whether the service keeps its tasks on this node. This is true if the node is up, or if the node has not been down
 * long enough for the tasks to be replaced.
 */
export function isNodeRetained(service: Service, node: Node, now: Instant): boolean {
  return node.status.state !== "down" || getReplacementTime(service, node) > now;
}

/**
 * Sets `away` on tasks that may still be running on a down node, so that they receive no traffic. The next status
 * report for a task clears the field.
 */
export function markUnreachableTasks(
  evaluations: readonly { readonly task: Task; readonly node: Node | undefined }[],
): readonly Action[] {
  return evaluations.flatMap(({ task, node }): readonly Action[] => {
    if (node?.status.state !== "down" || task.away !== undefined || !mayBeRunning(task)) return [];
    return [{ kind: "away", task, since: node.status.downSince ?? 0 }];
  });
}

/**
 * Returns the surplus tasks in a slot whose original task was marked `away` and replaced while its node was down. All
 * live tasks are surplus except the following:
 * - The oldest running task on a reachable node. A ready task takes precedence.
 * - Any task that was created to replace that task.
 * - Older tasks that are still `away`, because they take precedence if their node returns.
 * - Tasks whose spec differs from the spec of the oldest running task. Two spec versions can both be up to date.
 */
export function findSurplusTasks(tasks: readonly Task[], isUpToDate: (task: Task) => boolean): readonly Task[] {
  const liveTasks = tasks.filter((task) => !isTerminal(task));
  const running = liveTasks.filter(
    (task) => task.status.state === "running" && task.status.isInterrupted !== true && task.away === undefined,
  );
  const survivor = running.find(isUp) ?? running[0];
  if (survivor === undefined) return [];
  const candidates = [
    ...liveTasks.filter((task) => task !== survivor && task.away === undefined),
    ...getNewerUnreachableTasks(liveTasks, survivor),
  ];
  const hasSameSpec = (task: Task): boolean =>
    task.specVersion === survivor.specVersion || (isUpToDate(task) && isUpToDate(survivor));
  return candidates.filter((task) => hasSameSpec(task) && task.replaces?.taskId !== survivor.id);
}

/**
 * Returns the replacements that have found no node by the time the lost task's node is back. They would start on that
 * node, next to the task that it resumes. A replacement that is tied to the node's volumes waits for the task instead.
 */
export function findUnneededReplacements(
  evaluations: readonly { readonly task: Task; readonly node: Node | undefined }[],
): readonly Task[] {
  if (!evaluations.some(({ task, node }) => task.away !== undefined && node?.status.state === "ready")) return [];
  return evaluations.map(({ task }) => task).filter((task) => isUnplacedReplacement(task) && task.homeId === undefined);
}

function getNewerUnreachableTasks(liveTasks: readonly Task[], survivor: Task): readonly Task[] {
  return liveTasks.slice(liveTasks.indexOf(survivor) + 1).filter((task) => task.away !== undefined);
}

/**
 * For a service with `skein.on-lost=fence`, returns the tasks that may still be running, by slot. Empty for any other
 * service.
 */
export function getPossibleWriters(service: Service, tasks: readonly Task[]): ReadonlyMap<unknown, readonly Task[]> {
  return isFenced(service) ? Map.groupBy(tasks.filter(mayBeRunning), (task) => getSlotKey(service, task)) : new Map();
}

export function isFenced({ spec }: Pick<Service, "spec">): boolean {
  return getServiceSettings(spec).onLost.kind === "fence";
}

/**
 * Whether a task becomes orphaned after its node has been down for a day. False if the task's service is configured to
 * wait for the node to return.
 */
export function isOrphanedAfterTimeout(task: Task, service: Service | undefined): boolean {
  if (service === undefined) return true;
  const { kind } = getServiceSettings(service.spec).onLost;
  return kind !== "fence" && !(kind === "keep" && isDesiredAlive(task));
}
