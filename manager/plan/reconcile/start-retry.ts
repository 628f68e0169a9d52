import type { NodeId } from "../../../model/shared/id.ts";
import { isStartFailure } from "../../../model/task/start-failure.ts";
import { isLive, type Task, type TaskRestart } from "../../../model/task/task.ts";
import { confirmPlacement } from "../../../scheduler/place.ts";
import { getNextRestart } from "./backoff.ts";
import type { ReconcileContext } from "./loss.ts";
import { buildGroup } from "./rebalance.ts";

/** If a third node fails too, the cause is probably the spec, so the backoff and the update's failure action apply. */
const maxRetries = 2;

/**
 * Decides whether a task that failed to start is retried on another node, and returns the next task's `restart` field
 * if so. The scheduler selects that node, because it ranks nodes with a failed start last.
 */
export function getStartRetry(
  failed: Task,
  siblings: readonly Task[],
  context: ReconcileContext,
): TaskRestart | undefined {
  const { service } = context;
  const { nodeId, homeId, specVersion } = failed;
  if (!isStartFailure(failed) || nodeId === undefined || homeId !== undefined || specVersion !== service.specVersion)
    return undefined;
  const tried = failed.restart?.failedOn ?? [];
  if (tried.length >= maxRetries || tried.includes(nodeId)) return undefined;
  const failedOn = [...tried, nodeId];
  if (!fitsOtherNode(failed, failedOn, context)) return undefined;
  const { restart } = getNextRestart(failed, service, { siblings });
  // A node's failure does not lengthen the service's backoff.
  return restart && { ...restart, attempt: failed.restart?.attempt ?? 1, failedOn };
}

/** Whether one of `siblings` has retried the task on another node. The result of that retry then applies instead. */
export function wasRetried(task: Task, siblings: readonly Task[]): boolean {
  if (!isStartFailure(task)) return false;
  const position = task.restart?.failedOn?.length ?? 0;
  return siblings.some(
    ({ restart, meta }) => restart?.failedOn?.[position] === task.nodeId && meta.createdAt >= task.status.timestamp,
  );
}

function fitsOtherNode(failed: Task, excluded: readonly NodeId[], context: ReconcileContext): boolean {
  const { service, view, clusterIndex } = context;
  const old = failed.startAfterTask === undefined ? undefined : view.task(failed.startAfterTask);
  const predecessor = old !== undefined && isLive(old) ? old : undefined;
  const group = { ...buildGroup(service, context), ...(predecessor && { predecessor }) };
  const serviceLoad = clusterIndex.serviceLoad(view, service.id);
  const countTasks = (id: NodeId): number => serviceLoad.liveOn(id) - Number(id === predecessor?.nodeId);
  for (const host of clusterIndex.fleet.all())
    if (!excluded.includes(host.node.id) && confirmPlacement(group, host, countTasks) === undefined) return true;
  return false;
}
