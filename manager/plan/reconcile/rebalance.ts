import { type Instant, nanosPerMs, never } from "../../../base/clock.ts";
import { getMaximum, getMinimum } from "../../../base/collections.ts";
import type { View } from "../../../model/cluster/view.ts";
import { withHttpRoutePorts } from "../../../model/http/route-ports.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { getNetworkRequirements } from "../../../model/network/requirements.ts";
import { isReplica } from "../../../model/release/hold.ts";
import { isSpreadByDefault, type Move, type RebalanceStatus } from "../../../model/service/rebalance.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { ServiceId, TaskId } from "../../../model/shared/id.ts";
import { times } from "../../../model/shared/limit.ts";
import { failsReadyCheck } from "../../../model/task/checks.ts";
import { exitedOnItsOwn, getUpSince, isAssigned, isLive, isUp, type Task } from "../../../model/task/task.ts";
import { findRejectingFilter } from "../../../scheduler/filter.ts";
import { buildRequirements, type Group, getActiveFilters } from "../../../scheduler/place.ts";
import { rebalance } from "../../../scheduler/rebalance.ts";
import type { Draft } from "../../store/draft.ts";
import { findRebalanceBlocker } from "../../volume/replicas.ts";
import { resolveAffinityRules } from "../index/affinity-rules.ts";
import { ClusterIndex } from "../index/cluster-index.ts";
import { type Action, noActions, type ReconcileResult, setDesiredStates } from "./action.ts";
import { isNodeRetained } from "./down-node.ts";
import { getTaskSpec } from "./outdated.ts";

/** A node that has just returned may fail again, so it must be unchanged for this long before replicas move to it unasked. */
const settleMs = 30_000;
/** The delay after a failed attempt to spread the replicas. The cause, such as a missing bind path, is often permanent. */
const spreadRetryMs = 15 * 60_000;

interface RebalanceContext {
  readonly view: View;
  readonly clusterIndex: ClusterIndex;
  readonly now: Instant;
}

/**
 * Rebalances a service that has otherwise converged. Tasks are moved in start-first order, with the service's update
 * parallelism. The service stores only the fact that a rebalance is running. The remaining moves are recomputed every
 * time, so a rebalance survives a leader change.
 */
export function reconcileRebalance(
  service: ConfiguredService,
  context: RebalanceContext & { readonly view: Draft },
): ReconcileResult {
  const { rebalance: status, spec } = service;
  if (service.removedAt !== undefined) return noActions;
  if (status?.state === "running") return continueRebalance(service, status, context);
  const { isAutoRebalanced } = getServiceSettings(spec);
  const isWanted = isAutoRebalanced || (isOnOneNode(service, context) && isSpreadByDefault(service));
  const isAllowed = isWanted && findRebalanceBlocker(context.view, service) === undefined;
  if (!isAllowed || !isUnbalanced(service, context)) return noActions;
  const cooldownMs = !isAutoRebalanced && status?.state === "stopped" ? spreadRetryMs : times.rebalanceCooldownMs;
  const cooldownUntil = (status?.endedAt ?? 0) + cooldownMs;
  if (cooldownUntil > context.now) return { actions: [], wakeAt: cooldownUntil };
  const tasks = [...context.view.tasksOfService(service.id)].filter((task) => isLive(task) && isReplica(task));
  const isStable = tasks.every((task) => isUp(task) || task.away !== undefined);
  if (!isStable) return noActions;
  const moves = computeMoves(service, tasks, context);
  // The service is unbalanced, but tasks of other services prevent any move. Check again later, because the removal of
  // those tasks does not trigger a rebalance.
  if (moves.length === 0) return { actions: [], wakeAt: context.now + times.rebalanceCooldownMs };
  const startAt = isAutoRebalanced ? 0 : getLastChange(moves, context.view, context.now) + settleMs;
  if (startAt > context.now) return { actions: [], wakeAt: startAt };
  const runningStatus: RebalanceStatus = {
    state: "running",
    startedAt: context.now,
    message: "moving tasks",
    auto: true,
  };
  return { actions: [{ kind: "rebalance", status: runningStatus }], wakeAt: never };
}

/** Whether the scheduler has put all replicas on one node. Tasks on down nodes are ignored. */
function isOnOneNode({ id }: ConfiguredService, { view, clusterIndex }: RebalanceContext): boolean {
  if (!clusterIndex.colocatedServices.has(id)) return false;
  const nodes = [...clusterIndex.serviceLoad(view, id).nodes()];
  return nodes.filter((node) => clusterIndex.fleet.get(node)?.node.status.state !== "down").length === 1;
}

/** Returns the time of the last change to a destination node. A row gets its `updatedAt` only when it is committed. */
function getLastChange(moves: readonly Move[], draft: Draft, now: Instant): Instant {
  return getMaximum(moves.map(({ to }) => (draft.touched("node", to) ? now : (draft.node(to)?.meta.updatedAt ?? now))));
}

/** Returns the moves that a rebalance of the service would make now. */
export function previewMoves(view: View, service: ConfiguredService, now: Instant): readonly Move[] {
  if (findRebalanceBlocker(view, service) !== undefined) return [];
  const tasks = getPlacedTasks(view, service.id);
  return computeMoves(service, getStayingTasks(tasks), { view, clusterIndex: new ClusterIndex(view), now });
}

function continueRebalance(
  service: ConfiguredService,
  status: RebalanceStatus,
  context: RebalanceContext,
): ReconcileResult {
  const { view, now } = context;
  const reason = findRebalanceBlocker(view, service);
  const stopRebalance = (cause: string, actions?: readonly Action[]): ReconcileResult =>
    finishRebalance({ ...status, state: "stopped", endedAt: now, message: `stopped: ${cause}` }, actions);
  if (reason !== undefined) return stopRebalance(`the service ${reason}`);
  const createdTasks = [...view.tasksOfService(service.id)].filter((task) => isCreatedByRebalance(task, status));
  const failed = createdTasks.find(exitedOnItsOwn);
  if (failed !== undefined) return stopRebalance(`task ${failed.id} failed on node ${failed.nodeId}`);
  const unschedulableTasks = createdTasks.filter((task) => isUnplaced(task) && task.status.error !== undefined);
  const [first] = unschedulableTasks;
  if (first !== undefined)
    return stopRebalance(first.status.error ?? "", setDesiredStates(unschedulableTasks, "shutdown"));
  const abandoned = createdTasks.filter((task) => isAbandonedMove(task, service, context));
  if (abandoned.length > 0) return { actions: setDesiredStates(abandoned, "shutdown"), wakeAt: never };
  const tasks = getPlacedTasks(view, service.id);
  const moves = computeMoves(service, getStayingTasks(tasks), context);
  const { Parallelism = 1, Delay = 0 } = service.spec.UpdateConfig ?? {};
  const busyUntilTimes = createdTasks
    .flatMap((task) => getBusyUntil(task, Delay / nanosPerMs, view))
    .filter((until) => until > now);
  const movedCount = createdTasks.filter((task) => task.status.runningAt !== undefined).length;
  if (busyUntilTimes.length === 0 && moves.length === 0) {
    const message = `moved ${movedCount} ${movedCount === 1 ? "task" : "tasks"}`;
    return finishRebalance({ ...status, state: "completed", endedAt: now, message });
  }
  const remainingParallelism = Parallelism === 0 ? moves.length : Math.max(0, Parallelism - busyUntilTimes.length);
  // New tasks are scheduled later in this cycle. Check again shortly afterwards to see whether they were assigned to a
  // node.
  const recheckAt = createdTasks.some(isUnplaced) ? now + times.rebalanceCheckMs : never;
  return {
    actions: moves.slice(0, remainingParallelism).map(toStartAction),
    wakeAt: getMinimum([recheckAt, ...busyUntilTimes]),
  };
}

function toStartAction({ task, to }: Move): Action {
  return {
    kind: "start",
    slot: task.slot,
    nodeId: to,
    origin: "slot",
    desired: "running",
    replaces: { taskId: task.id, reason: "rebalance" },
  };
}

function finishRebalance(status: RebalanceStatus, actions: readonly Action[] = []): ReconcileResult {
  return { actions: [...actions, { kind: "rebalance", status }], wakeAt: never };
}

function isCreatedByRebalance(task: Task, { startedAt }: RebalanceStatus): boolean {
  const isMove = task.replaces?.reason === "rebalance";
  return isMove && task.meta.createdAt >= startedAt && task.desiredState !== "remove";
}

/**
 * Whether a move must be abandoned, because the destination node has been down for too long and the original task is
 * still live.
 */
function isAbandonedMove(task: Task, service: ConfiguredService, { view, now }: RebalanceContext): boolean {
  const old = task.replaces === undefined ? undefined : view.task(task.replaces.taskId);
  const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
  if (!isLive(task) || old === undefined || !isLive(old) || node === undefined) return false;
  return !isNodeRetained(service, node, now);
}

function isUnplaced(task: Task): boolean {
  return isLive(task) && !isAssigned(task);
}

/**
 * Returns the time until which a move counts toward `Parallelism`. A move counts while the old task is live and the new
 * task is still starting. After the new task starts running, the move counts for another `Delay`.
 */
function getBusyUntil(task: Task, delayMs: number, view: View): readonly Instant[] {
  if (!isLive(task)) return [];
  const old = task.replaces === undefined ? undefined : view.task(task.replaces.taskId);
  if (task.status.runningAt === undefined || failsReadyCheck(task))
    return old !== undefined && isLive(old) ? [never] : [];
  return [getUpSince(task) + delayMs];
}

function getPlacedTasks(view: View, id: ServiceId): readonly Task[] {
  return [...view.tasksOfService(id)].filter((task) => isLive(task) && isReplica(task) && task.nodeId !== undefined);
}

/** Returns the tasks that are not being replaced. */
function getStayingTasks(tasks: readonly Task[]): readonly Task[] {
  const replacedIds = new Set<TaskId>(tasks.flatMap(({ replaces }) => replaces?.taskId ?? []));
  return tasks.filter(({ id }) => !replacedIds.has(id));
}

function computeMoves(service: ConfiguredService, tasks: readonly Task[], context: RebalanceContext): readonly Move[] {
  const { view, clusterIndex, now } = context;
  const { specVersion, id } = service;
  const failures = clusterIndex.serviceLoad(view, id).recentFailures(specVersion, now);
  return rebalance({ group: buildGroup(service, context), tasks, hosts: clusterIndex.fleet.all(), failures });
}

/**
 * Whether some node runs at least two more of the service's tasks than another node that could run them. A smaller
 * imbalance does not justify restarting tasks automatically.
 */
function isUnbalanced(service: ConfiguredService, context: RebalanceContext): boolean {
  const { view, clusterIndex } = context;
  const serviceLoad = clusterIndex.serviceLoad(view, service.id);
  const maxTasksPerNode = Math.max(0, ...[...serviceLoad.nodes()].map((node) => serviceLoad.stayingOn(node)));
  if (maxTasksPerNode < 2) return false;
  const requirements = buildRequirements(buildGroup(service, context), serviceLoad);
  const staticFilters = getActiveFilters(requirements).filter((filter) => !filter.dependsOnLoad);
  for (const host of clusterIndex.fleet.all()) {
    if (
      maxTasksPerNode - serviceLoad.stayingOn(host.node.id) >= 2 &&
      findRejectingFilter(staticFilters, requirements, host) === undefined
    )
      return true;
  }
  return false;
}

/** Describes the next task of the service for the scheduler. */
export function buildGroup(
  service: ConfiguredService,
  { view, clusterIndex }: Pick<RebalanceContext, "view" | "clusterIndex">,
): Group {
  const group = {
    spec: getTaskSpec(service),
    specVersion: service.specVersion,
    ports: service.endpoint.ports,
    networkNeeds: getNetworkRequirements(
      getTaskSpec(service),
      view,
      withHttpRoutePorts(service.endpoint.ports, service),
    ),
  };
  const neighbours = resolveAffinityRules(service, clusterIndex.affinityLookup(view));
  return neighbours === undefined ? group : { ...group, neighbours };
}
