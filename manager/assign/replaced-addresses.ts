import { findCondition } from "../../model/node/condition.ts";
import { isDownOrLocked, type Node } from "../../model/node/node.ts";
import { isReplica } from "../../model/release/hold.ts";
import type { TaskAddress } from "../../model/task/assignment.ts";
import { isReady } from "../../model/task/backends.ts";
import { compareByAge, isDesiredAlive, type Task } from "../../model/task/task.ts";
import type { IndexedView } from "../store/reads.ts";
import { listTaskAddresses } from "./fenced-addresses.ts";

/** Returns the addresses of the tasks that the node cannot stop, and that are replaced or no longer wanted. */
export function listReplacedAddresses(view: IndexedView, node: Node): readonly TaskAddress[] {
  if (!cannotStopTasks(node)) return [];
  const stranded = view.tasksOfNode(node.id).filter(isStranded).sort(compareByAge);
  return [...Map.groupBy(stranded, ({ serviceId }) => serviceId)].flatMap(([serviceId, tasks]) => {
    const served = new Set(
      view
        .tasksOfService(serviceId)
        .filter(canTakeOver)
        .map(({ slot }) => slot),
    );
    return tasks.filter((task) => !isDesiredAlive(task) || served.has(task.slot)).flatMap(listTaskAddresses);
  });
}

export function cannotStopTasks(node: Node | undefined): boolean {
  if (node === undefined) return false;
  return isDownOrLocked(node) || findCondition(node, (effects) => effects.cannotStopTasks) !== undefined;
}

/** Whether clients may still have connections to the task, although it should stop or its node has gone down. */
export function isStranded(task: Task | undefined): boolean {
  return (
    task?.status.state === "running" && (task.away !== undefined || !isDesiredAlive(task)) && acceptsConnections(task)
  );
}

/** Whether the task can serve the clients of a stranded task in its slot. Tasks of global services have no slot. */
export function canTakeOver(task: Task | undefined): boolean {
  return task !== undefined && task.slot > 0 && isReady(task) && isReplica(task) && acceptsConnections(task);
}

function acceptsConnections({ attachments, ports }: Task): boolean {
  return attachments.length + ports.length > 0;
}
