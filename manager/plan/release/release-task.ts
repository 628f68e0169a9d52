import { type Instant, never } from "../../../base/clock.ts";
import { formatWaitTime } from "../../../base/duration.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { getHostname } from "../../../model/node/description.ts";
import { isImmediateDrain, type Node } from "../../../model/node/node.ts";
import { findBlocker } from "../../../model/operation/overlap.ts";
import type { HeldService } from "../../../model/release/hold.ts";
import type { ReleaseCommand } from "../../../model/release/release-command.ts";
import { finishRelease, formatRetryHint } from "../../../model/release/transitions.ts";
import { findSlotLock } from "../../../model/service/slot-lock.ts";
import { exitedOnItsOwn, isDesiredAlive, isTerminal, type Task } from "../../../model/task/task.ts";
import { mergeResults, noActions, type ReconcileResult, setDesiredStates } from "../reconcile/action.ts";
import { evaluateSlot, type ReconcileContext } from "../reconcile/loss.ts";
import { isUnkillable } from "../reconcile/stopping.ts";
import { findLaterRelease, findUnreadyDependency } from "./dependencies.ts";
import { setPhase, setStatus } from "./status.ts";

/*
 * A release task runs the service's release command. The task is created with the desired state `ready`, so its node
 * only pulls the image and creates the container. In that state, the task can safely be replaced. Once the desired
 * state is `complete`, the command may have started. From then on, the command is retried only if a user requests a
 * retry.
 */

type HeldUpdateContext = ReconcileContext & { readonly service: HeldService };

/**
 * The interval for polling a release command's dependencies. Polling is needed because the start of one service does
 * not trigger the reconciliation of another.
 */
const dependencyCheckMs = 1_000;

/**
 * Stops each task whose release command has exited, has timed out or is no longer needed. A rollback or another update
 * never interrupts a command that has started, because a half-applied migration is worse than a completed migration.
 */
export function superviseReleaseTasks(tasks: readonly Task[], context: ReconcileContext): ReconcileResult {
  return mergeResults(
    tasks.filter(isDesiredAlive).map((task) => {
      const stopAt = getStopTime(task, context);
      return stopAt > context.now
        ? { actions: [], wakeAt: stopAt }
        : { actions: setDesiredStates([task], "shutdown"), wakeAt: never };
    }),
  );
}

function getStopTime(task: Task, context: ReconcileContext): Instant {
  const { service, view } = context;
  if (isTerminal(task) || getServiceSettings(service.spec).isStopped) return 0;
  if (task.desiredState === "ready") {
    const [evaluation] = evaluateSlot({ number: task.slot, tasks: [task], wanted: [task] }, context);
    const isCurrent =
      task.id === service.updateStatus?.hold?.releaseTaskId && findSlotLock(service, task.slot) === undefined;
    return isCurrent && evaluation?.loss === undefined ? never : 0;
  }
  const node = getNode(task, view);
  return node !== undefined && isImmediateDrain(node) ? 0 : getDeadline(task);
}

function getDeadline(task: Task): Instant {
  return (task.status.runningAt ?? task.status.timestamp) + getTimeoutMs(task);
}

function getTimeoutMs({ role }: Task): number {
  return role.kind === "release" ? role.timeoutMs : 0;
}

/** Performs one step of an update's release command phase. `tasks` lists all of the service's release tasks. */
export function advanceRelease(tasks: readonly Task[], context: HeldUpdateContext): ReconcileResult {
  const { service } = context;
  const { hold } = service.updateStatus;
  const { release } = getServiceSettings(service.spec);
  if (release === undefined) return setStatus(service, finishRelease(service));
  if (hold.phase === "release_failed") return noActions;
  const task = tasks.find(({ id }) => id === hold.releaseTaskId);
  if (task?.status.state === "complete" || hold.hasSucceeded === true) return awaitLaterReleases(context);
  if (task === undefined && hold.releaseTaskId !== undefined)
    return fail(service, "may have run: its task was deleted");
  if (task === undefined || (task.neverStarted === true && !exitedOnItsOwn(task))) return prepareTask(release, context);
  return task.desiredState === "ready" ? startWhenPrepared(task, context) : awaitResult(task, context);
}

function awaitLaterReleases({ service, view }: HeldUpdateContext): ReconcileResult {
  const name = findLaterRelease(service, view);
  if (name === undefined) return setStatus(service, finishRelease(service));
  const message = `the release command has succeeded, and the update is waiting for the release command of ${name}`;
  const hold = { ...service.updateStatus.hold, phase: "release_pending", hasSucceeded: true } as const;
  return setStatus(service, { ...service.updateStatus, message, hold });
}

function prepareTask(release: ReleaseCommand, { service, view, now }: HeldUpdateContext): ReconcileResult {
  const wait = (reason: string, wakeAt: Instant = never): ReconcileResult => ({
    ...setPhase(service, "release_pending", `the release command is waiting ${reason}`),
    wakeAt,
  });
  if (getServiceSettings(service.spec).isStopped) return wait("for the service to be started");
  const slot = service.spec.Mode.Global === undefined ? 1 : 0;
  const slotLock = findSlotLock(service, slot);
  if (slotLock !== undefined) return wait(`while the service is stopped for ${slotLock.reason}`);
  const blocker = findBlocker(view, service, { kind: "release" });
  if (blocker !== undefined) return wait(`for ${blocker.name}`);
  const dependency = findUnreadyDependency(service, release.waitFor, view);
  if (dependency !== undefined) return wait(`for ${dependency}`, now + dependencyCheckMs);
  return { actions: [{ kind: "start", slot, origin: "slot", desired: "ready", release }], wakeAt: never };
}

function startWhenPrepared(task: Task, { service, view }: HeldUpdateContext): ReconcileResult {
  // A backup or a restore may have started while the node was pulling the image.
  const blocker = findBlocker(view, service, { kind: "release" });
  if (blocker !== undefined)
    return setPhase(service, "release_pending", `the release command is waiting for ${blocker.name}`);
  if (task.status.state === "ready") return { actions: setDesiredStates([task], "complete"), wakeAt: never };
  const { error } = task.status;
  const message =
    error === undefined ? "preparing the release command" : `the release command cannot start yet: ${error}`;
  return setPhase(service, "release_pending", message);
}

function awaitResult(task: Task, { service, view }: HeldUpdateContext): ReconcileResult {
  if (isTerminal(task) || isUnkillable(task)) return fail(service, describeFailure(task));
  const node = getNode(task, view);
  if (node?.status.state !== "down") return setPhase(service, "release_running", "running the release command");
  const cause = `the result of the release command is unknown, because node ${getHostname(node)} is down`;
  const nextStepHint = "the update will continue if the node reconnects and reports that the command succeeded";
  return setPhase(service, "release_unknown", `${cause}; ${nextStepHint}${formatRetryHint(service.spec)}`);
}

function describeFailure(task: Task): string {
  const { id, status, stoppingSince = 0, neverStarted } = task;
  if (status.state === "orphaned") return `may have run: no result was reported for task ${id}`;
  if (exitedOnItsOwn(task))
    return `${neverStarted === true ? "could not start" : "failed"} in task ${id}: ${status.error ?? status.message}`;
  const isTimedOut = status.runningAt !== undefined && stoppingSince >= getDeadline(task);
  if (isTimedOut) return `timed out after ${formatWaitTime(getTimeoutMs(task))} in task ${id}`;
  return `was stopped before it finished in task ${id}`;
}

function fail(service: HeldService, cause: string): ReconcileResult {
  return setPhase(service, "release_failed", `the release command ${cause}${formatRetryHint(service.spec)}`);
}

function getNode({ nodeId }: Task, view: View): Node | undefined {
  return nodeId === undefined ? undefined : view.node(nodeId);
}
