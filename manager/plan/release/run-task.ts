import { never } from "../../../base/clock.ts";
import { getDeletionTime } from "../../../model/cluster/clock-jump.ts";
import { isImmediateDrain } from "../../../model/node/node.ts";
import { admit } from "../../../model/operation/overlap.ts";
import { runLeaseMs } from "../../../model/run/run.ts";
import { getRun } from "../../../model/task/role.ts";
import { isAssigned, isTerminal, type Task } from "../../../model/task/task.ts";
import { staysDuringDrain } from "../../volume/move-checks.ts";
import { mergeResults, type ReconcileResult, setDesiredStates } from "../reconcile/action.ts";
import type { ReconcileContext } from "../reconcile/loss.ts";

/**
 * Starts and stops the tasks of `skein service run`. Like a release task, such a task is created with the desired state
 * `ready`, starts at most once, and is never replaced.
 */
export function superviseRunTasks(tasks: readonly Task[], context: ReconcileContext): ReconcileResult {
  return mergeResults(
    tasks.map((task) => {
      const leaseEnd = getRun(task)?.expiresAt ?? never;
      const expiresAt = getDeletionTime(context.view.cluster(), leaseEnd, leaseEnd - runLeaseMs);
      if (expiresAt <= context.now) return { actions: setDesiredStates([task], "remove"), wakeAt: never };
      return { actions: setDesiredStates([task], getDesiredState(task, context)), wakeAt: expiresAt };
    }),
  );
}

function getDesiredState(task: Task, { service, view }: ReconcileContext): Task["desiredState"] {
  const node = isAssigned(task) && task.nodeId !== undefined ? view.node(task.nodeId) : undefined;
  if (isTerminal(task) || (node !== undefined && isImmediateDrain(node))) return "shutdown";
  if (task.desiredState !== "ready") return task.desiredState;
  // A move or a restore may have begun while the node was pulling the image. The container would block that operation.
  const decision = admit(view, service, { kind: "run", slot: task.slot })?.decision;
  const isDrained = node?.spec.Availability === "drain" && !staysDuringDrain(view, service, task, node);
  if (decision === "reject" || node?.status.state === "down" || isDrained) return "shutdown";
  const isPrepared = task.status.state === "ready" && getRun(task)?.awaitsClient !== true;
  return isPrepared && decision === undefined ? "complete" : "ready";
}
