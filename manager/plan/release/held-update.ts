import { never } from "../../../base/clock.ts";
import { type HeldService, isCanaryPhase, isHeld, isReplica } from "../../../model/release/hold.ts";
import { withoutRetryHint } from "../../../model/release/transitions.ts";
import { getFailureAction } from "../../../model/service/failure-action.ts";
import type { Task } from "../../../model/task/task.ts";
import { type Action, mergeResults, noActions, type ReconcileResult } from "../reconcile/action.ts";
import type { ReconcileContext } from "../reconcile/loss.ts";
import { rolledBack } from "../reconcile/update.ts";
import { advanceCanaries, promoteOrStopCanaries } from "./canary-tasks.ts";
import { advanceRelease, superviseReleaseTasks } from "./release-task.ts";
import { superviseRunTasks } from "./run-task.ts";

/**
 * Reconciles the tasks that a service runs for release commands and canaries, and advances an update that is waiting
 * for those tasks. The tasks may still exist after the update has stopped waiting. While the update is waiting, `tasks`
 * must contain all tasks of the service.
 */
export function reconcileHeldUpdate(tasks: readonly Task[], context: ReconcileContext): ReconcileResult {
  const { service } = context;
  if (service.removedAt !== undefined || (!isHeld(service) && tasks.every(isReplica))) return noActions;
  const releaseTasks = tasks.filter((task) => task.role.kind === "release");
  const canaries = tasks.filter((task) => task.role.kind === "canary");
  const cleanup = mergeResults([
    superviseReleaseTasks(releaseTasks, context),
    superviseRunTasks(
      tasks.filter((task) => task.role.kind === "run"),
      context,
    ),
    { actions: promoteOrStopCanaries(canaries, service), wakeAt: never },
  ]);
  if (cleanup.actions.length > 0 || !isHeld(service)) return cleanup;
  const heldUpdateContext = { ...context, service };
  const step = isCanaryPhase(service.updateStatus.hold)
    ? advanceCanaries({ canaries, replicas: tasks.filter(isReplica) }, heldUpdateContext)
    : advanceRelease(releaseTasks, heldUpdateContext);
  return mergeResults([cleanup, step.actions.length > 0 ? step : rollBackAfterFailure(service, step)]);
}

/** Applies the failure action `rollback`. With any other failure action, a failed update stays paused. */
function rollBackAfterFailure(
  { spec, previousSpec, updateStatus }: HeldService,
  step: ReconcileResult,
): ReconcileResult {
  const { hold, message } = updateStatus;
  const hasFailed = hold.phase === "release_failed" || hold.phase === "canary_failed";
  const isDue = hasFailed && getFailureAction(spec) === "rollback" && hold.isRollbackBlocked !== true;
  if (!isDue || previousSpec === undefined) return step;
  const rollBack: Action = {
    kind: "rollBack",
    message: `${rolledBack}: ${withoutRetryHint(message)}`,
    paused: { ...updateStatus, hold: { ...hold, isRollbackBlocked: true } },
  };
  return { actions: [rollBack], wakeAt: never };
}
