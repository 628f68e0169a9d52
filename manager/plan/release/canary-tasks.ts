import { never } from "../../../base/clock.ts";
import { formatWaitTime } from "../../../base/duration.ts";
import { getClosedPorts } from "../../../model/http/route-ports.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import type { Canary } from "../../../model/release/canary.ts";
import { type HeldService, isCanaryPhase, isHeld } from "../../../model/release/hold.ts";
import { countRequiredCanaries, failCanaries, getRollingUpdateStatus } from "../../../model/release/transitions.ts";
import type { Service } from "../../../model/service/service.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { failsReadyCheck } from "../../../model/task/checks.ts";
import { describeClosedPorts } from "../../../model/task/closed-ports.ts";
import { replicaRole } from "../../../model/task/role.ts";
import { exitedOnItsOwn, isAvailable, isDesiredAlive, type Task } from "../../../model/task/task.ts";
import { groupSlotsByNumber } from "../index/slot.ts";
import { type Action, noActions, type ReconcileResult, setDesiredStates } from "../reconcile/action.ts";
import { evaluateSlot, type ReconcileContext } from "../reconcile/loss.ts";
import { getStartRetry } from "../reconcile/start-retry.ts";
import { findReadyDeadline } from "../reconcile/unready.ts";
import { setPhase, setStatus } from "./status.ts";

/*
 * A canary task shares a slot with an old task, but is hidden from the other reconcilers. When the update is promoted,
 * the canary task becomes an ordinary replica. The slot then has both an old and a new running task, as in a
 * start-first update, so the rolling update stops the old task.
 */

/**
 * Handles canary tasks whose update is no longer waiting for promotion. If the update was promoted, its running canary
 * tasks become replicas. The remaining canary tasks are stopped, for example because the canary failed, the spec
 * changed again, or the service was stopped.
 */
export function promoteOrStopCanaries(tasks: readonly Task[], service: Service): readonly Action[] {
  const { state = "", hold } = service.updateStatus ?? {};
  const { isStopped } = getServiceSettings(service.spec);
  return tasks.flatMap((task): readonly Action[] => {
    // After a rollback, keep the canary tasks in the history until the next update, so that users can read their logs
    // to investigate the failure.
    if (task.specVersion !== service.specVersion)
      return setDesiredStates([task], state.startsWith("rollback") ? "shutdown" : "remove");
    // An update that adds a release command returns to that stage, in which nothing supervises the canary tasks.
    if (!isStopped && hold !== undefined && isCanaryPhase(hold) && hold.phase !== "canary_failed") return [];
    // Promote only running canary tasks. Otherwise a stop-first update would stop the old task in favor of a task that
    // is not serving traffic.
    const isPromoted = !isStopped && !isHeld(service) && isAvailable(task);
    return isPromoted ? [{ kind: "role", task, role: replicaRole }] : setDesiredStates([task], "shutdown");
  });
}

/** Performs one step of an update's canary phase. */
export function advanceCanaries(
  tasks: { readonly canaries: readonly Task[]; readonly replicas: readonly Task[] },
  context: ReconcileContext & { readonly service: HeldService },
): ReconcileResult {
  const { service } = context;
  const { updateStatus } = service;
  const { canary, isStopped } = getServiceSettings(service.spec);
  if (canary === undefined) return setStatus(service, getRollingUpdateStatus(service));
  if (updateStatus.hold.phase === "canary_failed") return noActions;
  const count = countRequiredCanaries(service);
  if (isStopped || count === 0) {
    // Stop the canary tasks, but keep the update on hold. Scaling to zero must not promote an update that has not been
    // verified.
    const actions = setDesiredStates(tasks.canaries, "shutdown");
    if (actions.length > 0) return { actions, wakeAt: never };
    return setPhase(
      service,
      "canary_ready",
      `no canary task is running, because the service has no tasks${formatHint(service)}`,
    );
  }
  const activeCanaries = tasks.canaries.filter(isDesiredAlive);
  const exitedCanaries = activeCanaries.filter((task) => exitedOnItsOwn(task) && task.away === undefined);
  const retries = exitedCanaries.flatMap((task) => retryOnOtherNode(task, context));
  if (retries.length > 0) return { actions: retries, wakeAt: never };
  if (exitedCanaries.length > 0) return handleExits(exitedCanaries, canary, service);
  for (const task of activeCanaries) {
    const closed = getClosedPorts(service, task);
    if (closed?.isOverdue !== true) continue;
    const reason = `task ${task.id} is not ready: ${describeClosedPorts(closed)}`;
    return setStatus(service, failCanaries(service, reason, task.id));
  }
  const deadline = findReadyDeadline(context.view, service, activeCanaries, tasks.replicas);
  if (deadline !== undefined && deadline.at <= context.now) {
    const { task, cause } = deadline;
    return setStatus(service, failCanaries(service, `task ${task.id} is not ready: ${cause}`, task.id));
  }
  const actions = fillSlots(activeCanaries, selectSlots(tasks.replicas, activeCanaries, count), canary, context);
  if (actions.length > 0) return { actions, wakeAt: never };
  return { ...reportProgress(activeCanaries, count, canary, service), wakeAt: deadline?.at ?? never };
}

/** A failed start counts against the new version only if no other node is left to try. */
function retryOnOtherNode(task: Task, context: ReconcileContext): readonly Action[] {
  const { slot, role: canary } = task;
  const restart = getStartRetry(task, [], context);
  if (restart === undefined || canary.kind !== "canary") return [];
  return [
    ...setDesiredStates([task], "shutdown"),
    { kind: "start", slot, desired: "running", origin: "update", canary, restart },
  ];
}

function handleExits(exitedCanaries: readonly Task[], { maxRestarts }: Canary, service: HeldService): ReconcileResult {
  const { updateStatus } = service;
  const restarts = (updateStatus.hold.restarts ?? 0) + exitedCanaries.length;
  const [last] = exitedCanaries
    .slice(-1)
    .map(({ id, status }) =>
      status.state === "complete"
        ? `task ${id} exited with code 0`
        : `task ${id} failed: ${status.error ?? status.message}`,
    );
  const status =
    restarts > maxRestarts
      ? failCanaries(service, last ?? "", exitedCanaries.findLast((task) => task.status.containerId !== undefined)?.id)
      : { ...updateStatus, hold: { ...updateStatus.hold, restarts } };
  return {
    actions: [{ kind: "updateStatus", status }, ...setDesiredStates(exitedCanaries, "shutdown")],
    wakeAt: never,
  };
}

/** Returns the slots that get a canary task. Slots that already have a canary task come first. */
function selectSlots(replicas: readonly Task[], canaries: readonly Task[], count: number): ReadonlySet<number> {
  const taken = new Set(canaries.map(({ slot }) => slot));
  const slots = groupSlotsByNumber(replicas).map(({ number }) => number);
  slots.sort((left, right) => Number(taken.has(right)) - Number(taken.has(left)) || left - right);
  return new Set(slots.slice(0, count));
}

/**
 * Starts a canary task in each selected slot that needs one. If the node of a canary task fails or is drained, the task
 * is replaced immediately. This replacement is not counted as a restart.
 */
function fillSlots(
  activeCanaries: readonly Task[],
  slots: ReadonlySet<number>,
  { receivesTraffic }: Canary,
  context: ReconcileContext,
): readonly Action[] {
  const role = { kind: "canary", receivesTraffic } as const;
  const kept = new Map<number, Task>();
  for (const { task, node, loss } of evaluateSlot(
    { number: 0, tasks: activeCanaries, wanted: activeCanaries },
    context,
  )) {
    if (slots.has(task.slot) && loss === undefined && node?.status.state !== "down") kept.set(task.slot, task);
  }
  const surplus = activeCanaries.filter((task) => kept.get(task.slot) !== task);
  const vacantSlots = [...slots].filter((slot) => !kept.has(slot));
  return [
    ...setDesiredStates(surplus, "shutdown"),
    ...[...kept.values()].flatMap((task): readonly Action[] =>
      isSame(task.role, role) ? [] : [{ kind: "role", task, role }],
    ),
    ...vacantSlots.map((slot): Action => ({ kind: "start", slot, desired: "running", origin: "update", canary: role })),
  ];
}

function reportProgress(
  activeCanaries: readonly Task[],
  count: number,
  canary: Canary,
  service: HeldService,
): ReconcileResult {
  // A port that closes later must not restart the observation, which would discard the failed requests.
  const closed = activeCanaries
    .flatMap((task) => getClosedPorts(service, task) ?? [])
    .find(({ wasOpen }) => wasOpen !== true);
  // A task that keeps its traffic despite a failing check is available, but proves nothing.
  const passing = activeCanaries.filter((task) => isAvailable(task) && !failsReadyCheck(task));
  if (passing.length < count || closed !== undefined) {
    const error =
      activeCanaries.find(({ status }) => status.error !== undefined)?.status.error ??
      (closed && describeClosedPorts(closed));
    const message = error === undefined ? "starting canary tasks" : `a canary task cannot start yet: ${error}`;
    return setPhase(service, "canary_starting", message);
  }
  const subject = count === 1 ? "1 canary task is" : `${count} canary tasks are`;
  const running = `${subject} running${canary.receivesTraffic ? "" : " without traffic"}`;
  if (canary.promoteAfterMs === undefined) return setPhase(service, "canary_ready", `${running}${formatHint(service)}`);
  if (service.updateStatus.hold.needsPromotion === true) {
    const reason = "the automatic promotion is off, because the stack's deploy has ended without success";
    return setPhase(service, "canary_ready", `${running}, but ${reason}${formatHint(service)}`);
  }
  const nextStepMessage = `the update will continue if no failure occurs for ${formatWaitTime(canary.promoteAfterMs)}`;
  return setPhase(service, "canary_observing", `${running}; ${nextStepMessage}`);
}

function formatHint({ spec: { Name } }: Service): string {
  return `; run "skein service promote ${Name}" to continue, or "docker service rollback ${Name}" to abort`;
}
