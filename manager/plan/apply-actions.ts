import { assert, assertPresent, unreachable } from "../../base/assert.ts";
import type { Instant } from "../../base/clock.ts";
import { omit } from "../../base/collections.ts";
import { newMeta } from "../../model/cluster/meta.ts";
import { isAccessLabel } from "../../model/http/kept-access.ts";
import { parseRoutes } from "../../model/http/route.ts";
import { withOlderRoutePorts } from "../../model/http/route-ports.ts";
import { keepCurrentReplicas } from "../../model/labels/features/autoscaling.ts";
import { getStartedAt, keepRunning } from "../../model/labels/stopped.ts";
import type { Network } from "../../model/network/network.ts";
import { isCanaryPhase, isHeld, isReplica } from "../../model/release/hold.ts";
import { withUpdateStatus } from "../../model/release/transitions.ts";
import { getCurrentRevision, getRevisionsAfterRollback, withRollbackAuth } from "../../model/service/revision.ts";
import { type ConfiguredService, getMode } from "../../model/service/service.ts";
import type { ServiceSpec, TaskSpec } from "../../model/service/spec.ts";
import { SkeinError } from "../../model/shared/error.ts";
import type { TaskId } from "../../model/shared/id.ts";
import { replicaRole } from "../../model/task/role.ts";
import { type DesiredState, isAssigned, markAbandoned, type Task } from "../../model/task/task.ts";
import type { Draft } from "../store/draft.ts";
import { resolveSpec } from "../store/references.ts";
import { findBlockingConflict } from "../store/routes.ts";
import { resolveServiceRollback } from "../store/service-rollback.ts";
import { getSlotTask } from "../volume/copies.ts";
import type { PlanContext } from "./index/plan-context.ts";
import { TasksBySlot } from "./index/tasks-by-slot.ts";
import { withAttachments } from "./place/allocate.ts";
import { connect } from "./place/connect.ts";
import { SlotVolumeLocator } from "./place/volume-affinity.ts";
import { type Action, isLaterState, type StartAction } from "./reconcile/action.ts";
import { isFenced } from "./reconcile/down-node.ts";
import { getTaskSpec } from "./reconcile/outdated.ts";
import { getPresumedStopTime, isStopping, waitsForAllTasks } from "./reconcile/stopping.ts";
import { getReleaseOrCanaryFields } from "./release/task-fields.ts";

/**
 * Writes a reconciler's actions to `draft`, which holds the uncommitted changes of this planning cycle. Returns false
 * if the cycle's budget ran out. The next cycle then reconciles the service again.
 */
export function applyActions(
  draft: Draft,
  service: ConfiguredService,
  actions: readonly Action[],
  cycle: PlanContext,
): boolean {
  if (actions.length === 0) return true;
  const rollback = actions.find((action) => action.kind === "rollBack");
  if (rollback !== undefined) {
    if (!cycle.budget.spendService(service)) return false;
    // Skip the remaining actions, because they were based on the spec that is being rolled back.
    rollBack(draft, service, rollback, cycle.now);
    return true;
  }
  const tasksBySlot = new TasksBySlot(draft, service, cycle.clusterIndex);
  const volumeLocator = new SlotVolumeLocator(draft, service, tasksBySlot);
  // All new tasks share one spec object, so that the spec is serialized only once in the Raft entry.
  const hasStartActions = actions.some(({ kind }) => kind === "start");
  const spec = hasStartActions ? withDefaults(draft, getTaskSpec(service)) : service.spec.TaskTemplate;
  const networks = ((hasStartActions && spec.Networks) || []).flatMap(
    ({ Target }) => draft.get("network", Target) ?? [],
  );
  const context = { ...cycle, volumeLocator, tasksBySlot, spec, networks };
  for (const action of actions) {
    if (!spendBudget(service, action, context)) return false;
    applyAction(draft, service, action, context);
  }
  return true;
}

function spendBudget(service: ConfiguredService, action: Action, { budget, spec, networks }: ActionContext): boolean {
  if ("task" in action && action.kind !== "connect") return budget.spend(action.task);
  if (action.kind !== "start") return budget.spendService(service);
  if (action.release !== undefined && !budget.spendService(service)) return false;
  return budget.spend(
    { spec, serviceLabels: service.spec.Labels, ports: service.endpoint.ports, restart: action.restart },
    networks,
  );
}

type ActionContext = PlanContext & {
  readonly volumeLocator: SlotVolumeLocator;
  readonly tasksBySlot: TasksBySlot;
  /** The spec and the networks of new tasks. */
  readonly spec: TaskSpec;
  readonly networks: readonly Network[];
};

function applyAction(draft: Draft, service: ConfiguredService, action: Action, cycle: ActionContext): void {
  switch (action.kind) {
    case "start":
      start(draft, service, action, cycle);
      return;
    case "want":
      setDesiredState(draft, action.task.id, action.desired, cycle.now);
      return;
    case "away":
      draft.put("task", {
        ...assertPresent(draft.task(action.task.id), "the task on the down node"),
        away: action.since,
      });
      return;
    case "held":
      draft.put("task", { ...assertPresent(draft.task(action.task.id), "the held task"), wasHeld: true });
      return;
    case "withdrawal": {
      const { task, withdrawal } = action;
      const unmarked = omit(assertPresent(draft.task(task.id), "the withdrawn task"), ["withdrawal"]);
      draft.put("task", { ...unmarked, ...(withdrawal && { withdrawal }) });
      return;
    }
    case "fence":
      draft.put("task", markAbandoned(assertPresent(draft.task(action.task.id), "the fenced task")));
      return;
    case "updateStatus":
      draft.put("service", withUpdateStatus(draft.service(service.id) ?? service, action.status));
      return;
    case "role":
      draft.put("task", { ...assertPresent(draft.task(action.task.id), "the canary task"), role: action.role });
      return;
    case "rebalance":
      draft.put("service", { ...(draft.service(service.id) ?? service), rebalance: action.status });
      return;
    case "connect":
      connect(draft, service, action.task);
      return;
    case "end":
      draft.put("service", { ...(draft.service(service.id) ?? service), removedAt: cycle.now });
      return;
    case "runs": {
      const current = draft.service(service.id) ?? service;
      const { runs, iteration } = action;
      const iterationFields = iteration === undefined ? {} : { jobIteration: iteration, jobLastExecution: cycle.now };
      draft.put("service", { ...current, runs, ...iterationFields });
      return;
    }
    case "rollBack":
      return;
    default:
      unreachable(action);
  }
}

function start(draft: Draft, service: ConfiguredService, action: StartAction, cycle: ActionContext): void {
  const { now, mint, volumeLocator, clusterIndex } = cycle;
  const homeId = action.nodeId === undefined && action.canary === undefined ? volumeLocator.of(action.slot) : undefined;
  const { slot, nodeId = homeId, startAfter, origin, replaces, restart } = action;
  const { anonymousVolumes } = (action.release ?? action.canary) === undefined ? getSlotTask(draft, service, slot) : {};
  const stoppingTaskId = findStoppingPredecessor(draft, service, action, cycle);
  const startAfterTask = action.startAfterTask ?? stoppingTaskId;
  const task: Task = {
    id: mint<"task">(),
    meta: newMeta(now),
    serviceId: service.id,
    serviceName: service.spec.Name,
    serviceLabels: service.spec.Labels,
    slot,
    role: replicaRole,
    origin,
    ...(nodeId === undefined ? {} : { nodeId }),
    ...(homeId === undefined ? {} : { homeId }),
    ...(anonymousVolumes && { anonymousVolumes }),
    spec: cycle.spec,
    specVersion: service.specVersion,
    ...(service.jobIteration === undefined ? {} : { jobIteration: service.jobIteration }),
    // If an older task in the slot may still be running, create the new task with the desired state `ready`. The
    // `promote` function later decides when the new task starts.
    desiredState: isFenced(service) || stoppingTaskId !== undefined ? "ready" : action.desired,
    status: { state: "new", timestamp: now, message: "created" },
    attachments: [],
    ports: service.endpoint.ports,
    ...(startAfter === undefined ? {} : { startAfter }),
    ...(startAfterTask === undefined ? {} : { startAfterTask }),
    ...(action.recoveryEndsAt !== undefined && { recoveryEndsAt: action.recoveryEndsAt }),
    ...(replaces === undefined ? {} : { replaces }),
    ...(restart === undefined ? {} : { restart }),
    ...getReleaseOrCanaryFields(service, cycle.spec, action),
  };
  draft.put("task", withAttachments(draft, service, task, clusterIndex.fullNetworks));
  // Record the release task's ID in the same Raft entry that creates the task, so that a new leader cannot run the
  // command a second time.
  if (action.release !== undefined && isHeld(service)) {
    const { updateStatus } = service;
    const hold = { ...updateStatus.hold, releaseTaskId: task.id };
    draft.put("service", { ...(draft.service(service.id) ?? service), updateStatus: { ...updateStatus, hold } });
  }
}

/** Returns the newest task in the slot that is still stopping, if the new task must wait for that task. */
function findStoppingPredecessor(
  draft: Draft,
  service: ConfiguredService,
  { slot, nodeId, desired, canary }: StartAction,
  { now, tasksBySlot }: ActionContext,
): TaskId | undefined {
  // A task with the desired state `ready` needs no check here, because `promote` performs the check before starting the
  // task.
  if (desired === "ready" || isFenced(service) || !waitsForAllTasks(draft, service)) return undefined;
  // A canary task always runs alongside other tasks of its slot.
  if (canary !== undefined) return undefined;
  const { kind } = getMode(service.spec.Mode);
  const isGlobal = kind === "global" || kind === "global-job";
  const context = { service, view: draft };
  const stoppingTasks = tasksBySlot.in(isGlobal && nodeId !== undefined ? nodeId : slot).filter(isStopping);
  return stoppingTasks.findLast((task) => isReplica(task) && getPresumedStopTime(task, context) > now)?.id;
}

/** Adds the cluster's default log driver to a spec that has none. */
export function withDefaults(draft: Draft, spec: TaskSpec): TaskSpec {
  const LogDriver = draft.cluster()?.spec.TaskDefaults.LogDriver;
  return spec.LogDriver !== undefined || LogDriver === undefined ? spec : { ...spec, LogDriver };
}

function setDesiredState(draft: Draft, id: TaskId, desired: DesiredState, now: Instant): void {
  const task = draft.task(id);
  if (task === undefined) return;
  assert(isLaterState(task.desiredState, desired), "a task's desired state must never move backwards");
  draft.put("task", withDesiredState(task, desired, now));
}

/** Returns the task with a new desired state. Stopping an unassigned task also marks it as shut down. */
export function withDesiredState(task: Task, desired: DesiredState, now: Instant): Task {
  if (desired !== "shutdown" && desired !== "remove") return { ...task, desiredState: desired };
  const { stoppingSince = now } = task;
  const neverStarted = task.desiredState === "ready" ? { neverStarted: true } : {};
  const stoppingTask = { ...task, ...neverStarted, stoppingSince, desiredState: desired };
  if (isAssigned(task)) return stoppingTask;
  // The task was never assigned, so no node will report its termination. The manager records the termination instead.
  return { ...stoppingTask, status: { ...task.status, state: "shutdown", timestamp: now, message: "shutdown" } };
}

export function rollBack(
  draft: Draft,
  service: ConfiguredService,
  { message, paused }: Action & { readonly kind: "rollBack" },
  now: Instant,
): void {
  const { previousSpec, previousSpecVersion = service.specVersion } = service;
  if (previousSpec === undefined) return;
  const failedService = { ...service, updateStatus: paused };
  const previous = { spec: previousSpec, specVersion: previousSpecVersion };
  const { spec, specVersion, kept, notices } = resolveServiceRollback(draft, failedService, previous, {
    now,
    isAutomatic: true,
  });
  const target = keepCurrentReplicas(keepRunning(spec, service.spec), service);
  const keptLabels = kept.some(({ kind }) => kind === "access")
    ? Object.keys(spec.Labels)
        .filter((label) => isAccessLabel(label) && spec.Labels[label] !== previousSpec.Labels[label])
        .sort()
    : [];
  const { number: revision, failure = { cause: message } } = getCurrentRevision(failedService);
  // Some replicas have converted their data, so only a user can choose between the versions.
  const keepsFailedTasks = specVersion === service.specVersion && specVersion !== previousSpecVersion;
  const obstacle = keepsFailedTasks ? notices[0] : findRollbackObstacle(draft, target, service);
  if (obstacle !== undefined) {
    const suffix = `; failed to roll back: ${obstacle}`;
    const cause = failure.cause + suffix;
    const updateStatus = { ...paused, message: paused.message + suffix, failure: { ...failure, cause } };
    draft.put("service", { ...service, updateStatus });
    return;
  }
  const rolledBack: ConfiguredService = {
    ...omit(withRollbackAuth(service, target), ["previousSpec", "previousSpecVersion"]),
    ...getRevisionsAfterRollback(failedService, { spec: target, specVersion }, { now }),
    ...getStartedAt(service.spec, target, now),
    automaticRollback: {
      ...failure,
      at: now,
      revision,
      image: service.spec.TaskTemplate.ContainerSpec.Image,
      ...(paused.hold && { stage: isCanaryPhase(paused.hold) ? "canary" : "release" }),
      restoredSpecVersion: specVersion,
      ...(keptLabels.length > 0 && { keptLabels }),
    },
    updateStatus: {
      state: "rollback_started",
      startedAt: now,
      message: [message, ...notices].join("; "),
      ...(isHeld(service) && { failedHold: service.updateStatus.hold }),
    },
  };
  draft.put("service", withOlderRoutePorts(draft, service, rolledBack));
}

/**
 * Checks whether the service can be rolled back to its previous spec, and returns the reason if it cannot. Another
 * service may have taken the ports or hosts of that spec. A user may also have removed a secret, config or network.
 */
function findRollbackObstacle(draft: Draft, spec: ServiceSpec, service: ConfiguredService): string | undefined {
  try {
    // A route that `keepAccessRestrictions` has added can exceed the number of routes that a service may have.
    if (spec.Labels !== service.previousSpec?.Labels) parseRoutes(spec.Labels);
    resolveSpec(draft, spec, service);
    return findBlockingConflict(draft, spec, service);
  } catch (error) {
    if (error instanceof SkeinError) return error.message;
    throw error;
  }
}
