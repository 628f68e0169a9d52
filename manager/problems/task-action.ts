import type { ProblemAction } from "../../model/api/live.ts";
import type { View } from "../../model/cluster/view.ts";
import type { Node } from "../../model/node/node.ts";
import { isOutOfMemoryError } from "../../model/task/out-of-memory.ts";
import type { Task } from "../../model/task/task.ts";
import { hasFailed } from "../../model/task/task.ts";

/** Returns the newest failed task. Returns undefined if that task never had a container, because it then has no log. */
export function findLastFailedTask(tasks: readonly Task[]): Task | undefined {
  const last = tasks
    .filter(hasFailed)
    .sort((left, right) => left.meta.createdAt - right.meta.createdAt)
    .at(-1);
  return last?.status.containerId === undefined ? undefined : last;
}

/** Suggests the next step for a task that is not running. `failed` is the task whose log may show the cause. */
export function suggestAction(view: View, task: Task, failed: Task | undefined): ProblemAction | undefined {
  const { status, away, restart } = task;
  if (away !== undefined) return undefined;
  if (status.state === "pending") {
    const node = findNodeToActivate(view, task);
    return node === undefined ? { kind: "explain" } : { kind: "activate", node: node.id };
  }
  const error = status.error ?? restart?.error;
  if (error === undefined) return undefined;
  // Suggest editing the service if the task ran out of memory or never had a container, for example because of a
  // missing image or an invalid mount. These failures are fixed by changing the spec.
  return { kind: failed === undefined || isOutOfMemoryError(error) ? "edit" : "logs" };
}

/**
 * Returns a drained or paused node that the user should activate so that the task can run. If the task is pinned to a
 * node, only that node is considered. Returns undefined if a candidate node is already ready and active.
 */
function findNodeToActivate(view: View, { homeId, nodeId }: Task): Node | undefined {
  const pinnedId = homeId ?? nodeId;
  const candidates = pinnedId === undefined ? view.nodes() : [view.node(pinnedId)];
  let inactiveNode: Node | undefined;
  for (const node of candidates) {
    if (node?.status.state !== "ready") continue;
    if (node.spec.Availability === "active") return undefined;
    inactiveNode ??= node;
  }
  return inactiveNode;
}
