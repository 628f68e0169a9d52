import { type Instant, never } from "../../../base/clock.ts";
import type { Node } from "../../../model/node/node.ts";
import { isAssigned, isTerminal, isUp, type Task } from "../../../model/task/task.ts";
import type { Slot } from "../index/slot.ts";
import { isRejectedBy } from "../place/blocked-reason.ts";
import { lacksRoom } from "./handover.ts";
import type { ReconcileContext } from "./loss.ts";
import { isStopping } from "./stopping.ts";

/* An update that has no room for two tasks stops the old task first. That is an outage, so the lack must be lasting. */

/** How often a waiting update looks again, and how long the scheduler gets to use room that has just become free. */
const roomCheckMs = 1_000;
/** The other update may itself be waiting for this one. */
const maxWaitMs = 120_000;

type Context = Pick<ReconcileContext, "view" | "now">;

/**
 * Returns the time at which to look again if the slot's new task lacks room that it may get while the old task keeps
 * serving. Returns 0 if there is nothing to wait for.
 */
export function getRoomWait({ wanted }: Slot, { view, now }: Context): Instant {
  const next = wanted.find(lacksRoom);
  const nodeId = next && wanted.findLast((old) => isUp(old) && old.specVersion !== next.specVersion)?.nodeId;
  const node = nodeId === undefined ? undefined : view.node(nodeId);
  if (next === undefined || node === undefined) return 0;
  // Stopping a task on such a node would not let the new task start.
  if (node.status.state !== "ready") return never;
  // A node is still connecting to a new leader, or the scheduler has yet to see that it has returned.
  if (isRejectedBy("availability", next) && [...view.nodes()].every(isInService)) return now + roomCheckMs;
  const isRecent = (at: Instant): boolean => at > next.meta.createdAt && now < at + roomCheckMs;
  const mayWait = isRejectedBy("resources", next) && now < next.meta.createdAt + maxWaitMs;
  const tasks = mayWait ? [...view.tasksOfNode(node.id)].filter(({ spec }) => spec.Resources?.Reservations) : [];
  const isFreeing = (task: Task): boolean => isStopping(task) || (isTerminal(task) && isRecent(task.status.timestamp));
  return tasks.some(isFreeing) || hasOverlap(tasks) ? now + roomCheckMs : 0;
}

function isInService({ spec, status }: Node): boolean {
  return spec.Availability === "active" && (status.state === "ready" || status.state === "unknown");
}

/** Two tasks of one slot are a start-first update, which stops one of them. */
function hasOverlap(tasks: readonly Task[]): boolean {
  const replicas = tasks.filter((task) => task.desiredState === "running" && isAssigned(task) && !isTerminal(task));
  return new Set(replicas.map(({ serviceId, slot }) => `${serviceId}.${slot}`)).size < replicas.length;
}
