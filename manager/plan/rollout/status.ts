import type { Instant } from "../../../base/clock.ts";
import { omit } from "../../../base/collections.ts";
import type { RolloutNote, RolloutScope, RolloutStatus } from "../../../model/api/rollout-responses.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { isStopped } from "../../../model/labels/stopped.ts";
import {
  getReportedUpdateState,
  getRequestedService,
  getServingService,
  isCanaryPhase,
} from "../../../model/release/hold.ts";
import { getMonitorMs } from "../../../model/service/monitor-period.ts";
import { getCurrentRevision } from "../../../model/service/revision.ts";
import {
  type ConfiguredService,
  getMode,
  isJob,
  type Service,
  type UpdateStatus,
} from "../../../model/service/service.ts";
import type { UpdateConfig } from "../../../model/service/spec.ts";
import type { ServiceId } from "../../../model/shared/id.ts";
import { isLive } from "../../../model/task/task.ts";
import { updateInProgress } from "../reconcile/update.ts";
import { getUpdateConfig } from "../reconcile/update-config.ts";
import { findCrashLoop } from "./crash-loop.ts";
import { evaluateReplicas, type Health, listCurrentReplicas } from "./health.ts";
import { describeReplicas, describeStoppingReplicas, type Replica, type RolloutContext } from "./replicas.ts";
import { evaluateRestoredSlot } from "./restored-slot.ts";
import { describeWait } from "./waiting.ts";

type Verdict = Pick<RolloutStatus, "State" | "Message">;

/** Describes the services that one command waits for, with the same rules as the services of a stack revision. */
export function describeRollouts(
  services: readonly Service[],
  scopes: readonly RolloutScope[],
  context: RolloutContext,
): ReadonlyMap<ServiceId, RolloutStatus> {
  const scopesById = new Map(scopes.map((scope) => [scope.id, scope]));
  const all = services
    .map(getRequestedService)
    .map((service) => ({ service, health: evaluateReplicas(context.view, service) }));
  return new Map(
    all.map(({ service, health }): [ServiceId, RolloutStatus] => {
      const { id, meta, spec } = service;
      const loop = findCrashLoop(health, all, meta.updatedAt);
      const verdict: Verdict =
        loop === undefined ? toVerdict(health, context.now) : { State: "crash-loop", Message: loop.message };
      if (!isStopped(spec)) return [id, describeRollout(service, verdict, scopesById.get(id) ?? { id }, context)];
      const { left, blocked } = describeStoppingReplicas(service, context.view);
      return [id, { ...verdict, Outcome: verdict.State, Goal: "stopped", Done: left, Desired: 0, Replicas: blocked }];
    }),
  );
}

function toVerdict(health: Health, now: Instant): Verdict {
  if ("message" in health) return { State: health.kind, Message: health.message };
  return { State: health.kind === "running" && health.stableAt > now ? "monitoring" : "converged" };
}

function describeRollout(
  requested: ConfiguredService,
  verdict: Verdict,
  scope: RolloutScope,
  context: RolloutContext,
): RolloutStatus {
  const service = getServingService(requested);
  const update = findAwaitedUpdate(requested, scope);
  const restored =
    scope.restoredSlot === undefined || isJob(service.spec) ? undefined : evaluateRestoredSlot(service, scope, context);
  const replicas = restored?.replicas ?? describeReplicas(service, listCurrentReplicas(context.view, service), context);
  const own = restored === undefined ? verdict : toVerdict(restored.health, context.now);
  const mode = getMode(service.spec.Mode);
  const desired = "replicas" in mode ? mode.replicas : "completions" in mode ? mode.completions : replicas.length;
  const hold = update?.hold;
  const note = findNote({ service, update, verdict: own, replicas }, scope, context);
  const Desired = restored?.desired ?? desired;
  const waitingFor = describeWait(requested, { replicas, desired: Desired }, context.now);
  // The log of a release command cannot be read while its node is down.
  const releaseHold =
    hold !== undefined && (isCanaryPhase(hold) || hold.phase === "release_unknown")
      ? undefined
      : (hold ?? update?.failedHold);
  return {
    ...verdict,
    ...(evaluateUpdate(update, own, scope) ?? toOutcome(requested, own, context.now)),
    Goal: getGoal(service, update),
    Done: replicas.filter(({ status }) => status.IsDone).length,
    Desired,
    // The replicas of a held update run the previous spec, so their earlier errors would be mistaken for its failures.
    Replicas: replicas.map(({ status }) =>
      hold !== undefined && status.IsDone ? omit(status, ["Error", "ErrorID"]) : status,
    ),
    ...(note && { Note: note }),
    ...(waitingFor !== undefined && { WaitingFor: waitingFor }),
    ...(hold && { Phase: hold.phase }),
    ...(releaseHold?.releaseTaskId !== undefined && { ReleaseTaskID: releaseHold.releaseTaskId }),
  };
}

function findAwaitedUpdate(
  { updateStatus: update, previousSpec, runs }: ConfiguredService,
  scope: RolloutScope,
): UpdateStatus | undefined {
  if (update === undefined || runs !== undefined) return undefined;
  // On its first deploy, a service has no replicas until its release command has succeeded.
  if (update.hold !== undefined)
    return scope.ignoresReleaseAndCanary === true && previousSpec !== undefined ? undefined : update;
  return Math.trunc(update.startedAt) === Date.parse(scope.previousUpdateStartTime ?? "") ? undefined : update;
}

type Outcome = Pick<RolloutStatus, "Outcome" | "Failure">;

/** Returns undefined if the replicas decide. */
function evaluateUpdate(
  update: UpdateStatus | undefined,
  { State }: Verdict,
  { isRollback }: RolloutScope,
): Outcome | undefined {
  if (update === undefined) return undefined;
  const unfinished = State === "crash-loop" ? State : "starting";
  const rolledBack =
    isRollback === true ? undefined : { Failure: `the update failed and was rolled back: ${update.message}` };
  switch (getReportedUpdateState(update)) {
    case "paused":
      if (update.hold?.phase === "canary_ready") return { Outcome: "held" };
      return { Outcome: "failed", Failure: `update paused: ${update.message}` };
    case "rollback_paused":
      return { Outcome: "failed", Failure: `rollback paused: ${update.message}` };
    case "rollback_started":
      return { Outcome: unfinished, ...rolledBack };
    case "rollback_completed":
      return rolledBack && { Outcome: "failed", ...rolledBack };
    case "updating":
      return { Outcome: unfinished };
    case "completed":
      return undefined;
  }
}

/** A change that replaces no task is monitored too, because the nodes may yet report a route's new port as closed. */
function toOutcome(service: ConfiguredService, { State, Message = "" }: Verdict, now: Instant): Outcome {
  if (State === "failed") return { Outcome: State, Failure: Message };
  const isRecent = now < getCurrentRevision(service).at + getMonitorMs(service.spec.UpdateConfig);
  const hasRoutes = getServiceSettings(service.spec).routes.length > 0;
  return { Outcome: State === "converged" && isRecent && hasRoutes ? "monitoring" : State };
}

function getGoal({ spec, runs }: ConfiguredService, update: UpdateStatus | undefined): RolloutStatus["Goal"] {
  if (isJob(spec)) return runs === undefined ? "complete" : "scheduled";
  return update !== undefined && update.hold === undefined && !update.state.endsWith("completed")
    ? "updated"
    : "running";
}

interface NoteInput {
  readonly service: ConfiguredService;
  readonly update: UpdateStatus | undefined;
  readonly verdict: Verdict;
  readonly replicas: readonly Replica[];
}

function findNote(
  { service, update, verdict, replicas }: NoteInput,
  { restoredSlot }: RolloutScope,
  { view }: RolloutContext,
): RolloutNote | undefined {
  if (restoredSlot && (service.spec.Mode.Replicated?.Replicas ?? 0) > 1)
    return { Kind: "slot", Text: `replica ${restoredSlot} only` };
  const state = update && getReportedUpdateState(update);
  if (update !== undefined && state === "rollback_started") return { Kind: "rollback", Text: update.message };
  if (update !== undefined && state === "updating" && update.message !== updateInProgress) {
    const { phase, releaseTaskId } = update.hold ?? {};
    const isPreparing =
      phase === "release_pending" && (releaseTaskId && view.task(releaseTaskId))?.status.error === undefined;
    return { Kind: isPreparing ? "preparation" : "update", Text: update.message };
  }
  if (service.runs !== undefined)
    return replicas.some(({ newest }) => isLive(newest)) ? { Kind: "run", Text: "a run is in progress" } : undefined;
  // No replica shows this reason, because every task runs.
  const lacksPrimary =
    verdict.State === "starting" &&
    getServiceSettings(service.spec).checks.primary !== undefined &&
    replicas.length >= (service.spec.Mode.Replicated?.Replicas ?? 1) &&
    replicas.every(({ status }) => status.IsDone);
  return lacksPrimary && verdict.Message ? { Kind: "primary", Text: verdict.Message } : undefined;
}

/** Returns the order in which the planner would replace the tasks in the next update. */
export function getUpdateOrder(view: View, service: Service): UpdateConfig["Order"] {
  return getUpdateConfig({ service: getRequestedService(service), view }, undefined).Order;
}
