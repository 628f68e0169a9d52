import { assert, unreachable } from "../../base/assert.ts";
import { type Instant, never } from "../../base/clock.ts";
import { addToCount } from "../../base/collections.ts";
import { complete, type Pausable } from "../../base/pausable.ts";
import type { Change } from "../../model/cluster/view.ts";
import { isIsolated } from "../../model/node/isolation.ts";
import { findOperatedService } from "../../model/operation/operation.ts";
import { getRequestedService, getServingService, isHeld, isReplica } from "../../model/release/hold.ts";
import { type ConfiguredService, getMode } from "../../model/service/service.ts";
import { asId, type Id, type NodeId, type ServiceId } from "../../model/shared/id.ts";
import { isUpdateStep } from "../../model/task/origin.ts";
import { isAssigned, isSuccessor, type Task } from "../../model/task/task.ts";
import type { Draft } from "../store/draft.ts";
import { advanceEncryption } from "../store/encryption.ts";
import { applyActions } from "./apply-actions.ts";
import { enforceReservations } from "./enforce-reservations.ts";
import { PlanErrors } from "./fault/plan-errors.ts";
import { createBudget } from "./index/budget.ts";
import type { ClusterIndex } from "./index/cluster-index.ts";
import { type DirtySlots, getDirtySlots, markReconciled } from "./index/dirty-slots.ts";
import { PlanCache } from "./index/plan-cache.ts";
import type { PlanContext } from "./index/plan-context.ts";
import { getSlot, type SlotKey } from "./index/slot-index.ts";
import { allocateEndpoint } from "./place/allocate.ts";
import { placePendingTasks } from "./place/place.ts";
import { relocateWaitingTasks } from "./place/volume-affinity.ts";
import { orphanTasks, reapNetworks, reapService } from "./reap.ts";
import { mergeResults, noActions, type ReconcileResult, setDesiredStates } from "./reconcile/action.ts";
import { reconcileAttachment } from "./reconcile/attachment.ts";
import { createDisruptionBudget } from "./reconcile/disruption-budget.ts";
import { reconcileGlobal } from "./reconcile/global.ts";
import { reconcileGlobalJob, reconcileReplicatedJob } from "./reconcile/job.ts";
import type { ReconcileContext } from "./reconcile/loss.ts";
import { reconcileRebalance } from "./reconcile/rebalance.ts";
import { reconcileReplicated } from "./reconcile/replicated.ts";
import { reconcileSchedule } from "./reconcile/scheduled-job.ts";
import { expireSlotLocks, getNextLockExpiry } from "./reconcile/slot-lock.ts";
import { reconcileStoppedService } from "./reconcile/stop.ts";
import { reconcileWithdrawals } from "./reconcile/withdrawal.ts";
import { reconcileHeldUpdate } from "./release/held-update.ts";
import { findReplacedIds } from "./standalone-containers.ts";
import { getNextConditionCheck, trackConditions } from "./track-conditions.ts";
import { trackStartFailures } from "./track-start-failures.ts";
import { trackVolumes } from "./track-volumes.ts";
import { listWaitingRollouts } from "./waiting-rollouts.ts";

/**
 * The additional objects to reconcile. Objects that changed in this planning cycle are always reconciled. A new leader
 * passes "everything".
 */
export type DirtySet =
  | "everything"
  | { readonly services: ReadonlySet<ServiceId>; readonly nodes: ReadonlySet<NodeId> };

export interface PlanOptions {
  readonly now: Instant;
  mint<Kind extends string>(): Id<Kind>;
  readonly dirty: DirtySet;
  /** The state cached from this leader's earlier cycles. If there is no cache, the cycle reconciles everything. */
  readonly cache?: PlanCache;
}

/**
 * Reconciles services and schedules tasks. Writes the results to `draft`, which holds the uncommitted changes of this
 * cycle. Returns the time at which to plan again if nothing else changes. Throws UnplannableError, which identifies the
 * nodes and services that could not be planned.
 */
export function plan(draft: Draft, options: PlanOptions): { readonly wakeAt: Instant } {
  return complete(planPausably(draft, options));
}

/** Like `plan`, for a caller that must not block the event loop. It can be paused after each pass over a service's tasks. */
export function* planPausably(draft: Draft, options: PlanOptions): Pausable<{ readonly wakeAt: Instant }> {
  const cache = options.cache ?? new PlanCache();
  const dirty = options.cache === undefined ? "everything" : options.dirty;
  const due = cache.dueTimes.due(options.now);
  const budget = createBudget(draft.changes());
  const clusterIndex = cache.begin(draft);
  const errors = new PlanErrors();
  trackVolumes(draft, options.now, errors);
  trackStartFailures(draft, options.now, errors);
  const cycle: PlanContext = { now: options.now, mint: () => options.mint(), budget, clusterIndex, errors };
  if (dirty === "everything" || due.node.length > 0 || draft.changes().some(({ table }) => table === "node")) {
    trackConditions(draft, cycle);
    advanceEncryption(draft, [...clusterIndex.fleet.nodes()], cycle);
  }
  const scope = getScope(draft, dirty, due, clusterIndex);
  if (scope.isAll) clusterIndex.invalidateSlots();
  else markNodeSlotsDirty(draft, clusterIndex, scope.nodes);
  for (const nodeId of scope.nodes) {
    try {
      const orphanAt = orphanTasks(draft, nodeId, cycle);
      const checkAt = getNextConditionCheck(draft, nodeId, options.now);
      cache.schedule("node", nodeId, Math.min(orphanAt, checkAt, enforceReservations(draft, nodeId, cycle)));
    } catch (error) {
      errors.add("node", nodeId, error);
    }
  }
  const serviceResults: (ServiceResult & { readonly id: ServiceId })[] = [];
  for (const id of scope.services) {
    try {
      serviceResults.push({ id, ...(yield* reconcileService(draft, id, cycle)) });
    } catch (error) {
      errors.add("service", id, error);
    }
  }
  errors.check();
  for (const { id, wakeAt } of serviceResults) cache.schedule("service", id, wakeAt);
  if (dirty === "everything" || !draft.empty || due.place.length > 0) {
    yield;
    cache.schedule("place", "", (yield* placePendingTasks(draft, cycle)) ? never : options.now);
    for (const id of [...findNewlyBlockedServices(draft), ...listWaitingRollouts(draft)])
      cache.schedule("service", id, options.now);
  }
  for (const { id, isSeen, rest } of serviceResults) {
    yield;
    try {
      if (isSeen) reap(draft, id, rest, { cache, cycle });
    } catch (error) {
      errors.add("service", id, error);
    }
  }
  errors.check();
  // This comes last, because `reap` marks the slots as reconciled.
  for (const task of findLatePlacements(draft, clusterIndex)) {
    clusterIndex.knownSlotIndex(task.serviceId)?.touch(getSlot(task));
    cache.schedule("service", task.serviceId, options.now);
  }
  reapNetworks(draft);
  // Deleting tasks and services may have freed addresses that other tasks or services are waiting for.
  if (clusterIndex.isAddressDue) cache.schedule("place", "", options.now);
  return { wakeAt: cache.dueTimes.earliest() };
}

/**
 * Returns the services whose new tasks got no node or no address in this cycle. The old tasks of these services may
 * have to stop first, in order to free a node or an address. Also returns the services with a held update whose task has a new error or
 * has lost its error, because the update status repeats that error.
 */
function findNewlyBlockedServices(draft: Draft): readonly ServiceId[] {
  return draft.changes().flatMap((change) => {
    if (change.table !== "task" || change.row === undefined) return [];
    const { status, serviceId } = change.row;
    const isBlocked =
      (isUpdateStep(change.row) || isSuccessor(change.row) || change.row.replaces?.reason === "evacuation") &&
      status.error !== undefined &&
      !isAssigned(change.row);
    if (!isBlocked && isReplica(change.row)) return [];
    return status.error === draft.before("task", change.id)?.status.error ? [] : [serviceId];
  });
}

/**
 * Returns the tasks that were pending until this cycle, and may now have to be replaced, because they are outdated or
 * because their node has a condition.
 */
function findLatePlacements(draft: Draft, { fleet }: ClusterIndex): readonly Task[] {
  return draft.changes().flatMap(({ table, row }) => {
    if (table !== "task" || row?.status.state !== "assigned" || row.nodeId === undefined) return [];
    const before = draft.before("task", row.id);
    if (before === undefined || isAssigned(before)) return [];
    const isOutdated = row.specVersion !== draft.service(row.serviceId)?.specVersion;
    return isOutdated || fleet.get(row.nodeId)?.node.conditions !== undefined ? [row] : [];
  });
}

/**
 * The maximum number of reconciliation passes per service in one planning cycle. A pass may leave work for the next
 * pass, such as a rollback or starting a prepared task. A few passes cover all known cases.
 */
const maxPasses = 6;
/**
 * The maximum number of consecutive cycles in which a service may fail to converge. Exceeding this limit indicates a
 * bug.
 */
const maxUnconvergedCycles = 20;

/** The result of reconciling one service in this cycle. */
interface ServiceResult {
  /** The time at which the service must be reconciled again. */
  readonly wakeAt: Instant;
  /** False if the cycle's budget ran out before the service was read. */
  readonly isSeen: boolean;
  /**
   * The slots to reconcile again, because they have a task that could not be stopped yet. Undefined if the service has
   * not converged.
   */
  readonly rest?: Iterable<SlotKey>;
}

/** Reconciles one service until it converges. */
function* reconcileService(draft: Draft, id: ServiceId, cycle: PlanContext): Pausable<ServiceResult> {
  const unfinishedResult = { wakeAt: cycle.now, isSeen: true };
  // Check the budget before reading any tasks. Otherwise a cycle with an exhausted budget would still read every
  // service that it postpones.
  if (!cycle.budget.canReconcileMore()) return { ...unfinishedResult, isSeen: false };
  for (let pass = 0; pass < maxPasses; pass += 1) {
    yield;
    const row = draft.service(id);
    if (row === undefined) return { wakeAt: never, isSeen: true, rest: [] };
    const service = getRequestedService(
      row.removedAt === undefined ? allocateEndpoint(draft, expireSlotLocks(draft, row, cycle.now)) : row,
    );
    const dirty = getDirtySlots(draft, cycle.clusterIndex, service);
    if (pass === 0) cycle.budget.spendVisits(dirty.tasks.length);
    const relocatedCount = relocateWaitingTasks(draft, service, dirty.tasks, cycle);
    if (relocatedCount === undefined) return unfinishedResult;
    if (relocatedCount > 0) continue;
    const disruptionBudget = createDisruptionBudget(
      draft,
      service,
      () => cycle.clusterIndex.serviceLoad(draft, id).available,
    );
    const context = { view: draft, clusterIndex: cycle.clusterIndex, now: cycle.now, disruptionBudget };
    const update = reconcileHeldUpdate(dirty.tasks, { ...context, service });
    if (!applyActions(draft, service, update.actions, cycle)) return unfinishedResult;
    if (update.actions.length > 0) continue;
    const servingService = getServingService(service);
    yield;
    const result = yield* reconcile(draft, servingService, dirty, context);
    yield;
    if (!applyActions(draft, servingService, result.actions, cycle)) return unfinishedResult;
    markReconciled(draft, cycle.clusterIndex, service, dirty);
    if (result.actions.length > 0) continue;
    const moves = reconcileRebalance(service, context);
    if (!applyActions(draft, service, moves.actions, cycle)) return unfinishedResult;
    if (moves.actions.length > 0) continue;
    cycle.clusterIndex.unconvergedCycles.delete(id);
    return {
      wakeAt: Math.min(update.wakeAt, result.wakeAt, moves.wakeAt, getNextLockExpiry(service)),
      isSeen: true,
      rest: disruptionBudget.blockedSlots,
    };
  }
  addToCount(cycle.clusterIndex.unconvergedCycles, id, 1);
  assert(
    (cycle.clusterIndex.unconvergedCycles.get(id) ?? 0) <= maxUnconvergedCycles,
    "reconciling a service converges",
  );
  return unfinishedResult;
}

function* reconcile(
  draft: Draft,
  service: ConfiguredService,
  { tasks: allTasks, nodes, cleanSlots }: DirtySlots,
  context: Omit<ReconcileContext, "service">,
): Pausable<ReconcileResult> {
  if (service.removedAt !== undefined) return { actions: setDesiredStates(allTasks, "remove"), wakeAt: never };
  // A new service gets no replica tasks until its release command has succeeded.
  if (isHeld(service) && service.previousSpec === undefined) return noActions;
  const tasks = allTasks.every(isReplica) ? allTasks : allTasks.filter(isReplica);
  const specialResult = reconcileStoppedService(service, tasks) ?? reconcileAttachment(service, draft);
  if (specialResult !== undefined) return specialResult;
  const input = { ...context, service, tasks };
  const mode = getMode(service.spec.Mode);
  switch (mode.kind) {
    case "replicated": {
      const withdrawals = reconcileWithdrawals(input);
      if (withdrawals.actions.length > 0) return withdrawals;
      return mergeResults([withdrawals, yield* reconcileReplicated({ ...input, cleanSlots, replicas: mode.replicas })]);
    }
    case "global":
      return reconcileGlobal({ ...input, nodes });
    case "replicated-job":
      return reconcileSchedule(input, () => reconcileReplicatedJob({ ...input, ...mode }));
    case "global-job":
      return reconcileSchedule(input, () => reconcileGlobalJob(input));
    default:
      return unreachable(mode);
  }
}

function reap(
  draft: Draft,
  id: ServiceId,
  rest: Iterable<SlotKey> | undefined,
  { cache, cycle }: { readonly cache: PlanCache; readonly cycle: PlanContext },
): void {
  const { clusterIndex, now } = cycle;
  const service = draft.service(id);
  if (service !== undefined && !reapService(draft, service, getDirtySlots(draft, clusterIndex, service).tasks, cycle)) {
    cache.schedule("service", id, now);
    return;
  }
  if (draft.service(id) !== undefined) {
    if (rest !== undefined) clusterIndex.knownSlotIndex(id)?.markClean(rest);
    return;
  }
  cache.schedule("service", id, never);
  clusterIndex.forget(id);
}

/**
 * Marks replica slots as dirty if changes to these nodes may affect them. This applies to every slot that has a task on
 * one of the nodes. For global services, it also applies to the empty slots of these nodes.
 */
function markNodeSlotsDirty(draft: Draft, clusterIndex: ClusterIndex, nodes: readonly NodeId[]): void {
  const globalServices = nodes.length === 0 ? [] : draft.find("service", "trait", "everywhere");
  for (const nodeId of nodes) {
    for (const task of draft.tasksOfNode(nodeId)) clusterIndex.knownSlotIndex(task.serviceId)?.touch(getSlot(task));
    for (const { id } of globalServices) clusterIndex.knownSlotIndex(id)?.touch(nodeId);
  }
}

interface PlanScope {
  readonly services: readonly ServiceId[];
  readonly nodes: readonly NodeId[];
  readonly isAll: boolean;
}

/**
 * Returns the services and nodes to reconcile. An object is included if this cycle's changes affect it, if its timer is
 * due, or if it is listed in `dirty`.
 */
function getScope(
  draft: Draft,
  dirty: DirtySet,
  due: ReturnType<PlanCache["dueTimes"]["due"]>,
  clusterIndex: ClusterIndex,
): PlanScope {
  const changes = draft.changes();
  if (dirty === "everything" || changes.some((change) => affectsAllServices(draft, change))) return getFullScope(draft);
  const services = new Set<ServiceId>(dirty.services);
  const nodes = new Set<NodeId>(dirty.nodes);
  for (const id of due.service) services.add(asId(id));
  for (const id of due.node) nodes.add(asId(id));
  for (const change of changes) {
    if (change.table === "service") services.add(asId(change.id));
    if (change.table === "task" && change.row !== undefined) services.add(change.row.serviceId);
    // An update or a release command waits for other operations, and its status names them.
    const operated = findOperatedService(change, draft);
    if (operated !== undefined) services.add(operated);
    if (change.table === "node") for (const id of [change.id, ...findReplacedIds(draft, change)]) nodes.add(asId(id));
    // If a task on an overcommitted node changes, reconcile that node. The task may have freed capacity for the tasks
    // that did not fit (marked `crowded`). On an isolated node, other tasks may have stayed only for this task.
    const nodeId = change.table === "task" ? change.row?.nodeId : undefined;
    if (nodeId !== undefined && (clusterIndex.overcommittedNodes.has(nodeId) || isIsolated(draft.node(nodeId))))
      nodes.add(nodeId);
  }
  if (changes.some(({ table }) => table === "volume" || table === "volumeReport")) {
    for (const id of clusterIndex.queue.preassignedServices()) services.add(id);
  }
  for (const trait of nodes.size > 0 ? (["everywhere", "balanced"] as const) : []) {
    for (const service of draft.find("service", "trait", trait)) services.add(service.id);
  }
  if (nodes.size > 0) for (const id of clusterIndex.colocatedServices.keys()) services.add(id);
  for (const id of nodes) for (const task of draft.tasksOfNode(id)) services.add(task.serviceId);
  return { services: [...services].sort(), nodes: [...nodes].sort(), isAll: false };
}

/**
 * Whether the change requires all services to be reconciled. This is true for a change to the cluster spec. It is false
 * for a change to the join tokens or to the list of removed nodes.
 */
function affectsAllServices(draft: Draft, change: Change): boolean {
  if (change.table !== "cluster") return false;
  const before = draft.before("cluster", change.id);
  if (change.row?.schedulesSuspendedAt !== before?.schedulesSuspendedAt) return true;
  return JSON.stringify(change.row?.spec) !== JSON.stringify(before?.spec);
}

function getFullScope(draft: Draft): PlanScope {
  return {
    services: [...draft.services()].map(({ id }) => id).sort(),
    nodes: [...draft.nodes()].map(({ id }) => id).sort(),
    isAll: true,
  };
}
