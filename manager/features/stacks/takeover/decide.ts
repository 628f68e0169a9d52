import { type Instant, never } from "../../../../base/clock.ts";
import {
  type ComposeTakeover,
  isProjectRunning,
  type TakeoverOperation,
  type TakeoverPhase,
} from "../../../../model/stack/compose-takeover.ts";
import { findUnfinishedRevision, type Stack } from "../../../../model/stack/stack.ts";
import { isAssigned, isTerminal } from "../../../../model/task/task.ts";
import type { IndexedView } from "../../../store/reads.ts";
import { listServices } from "../history.ts";

export type TakeoverDecision =
  | { readonly kind: "wait"; readonly wakeAt: Instant }
  /** The node must do this before the next phase. */
  | { readonly kind: "send"; readonly operation: TakeoverOperation["kind"] }
  | { readonly kind: "enter"; readonly phase: TakeoverPhase }
  /** The node has left the cluster. */
  | { readonly kind: "abandon" }
  | { readonly kind: "forget" };

/** How long a client can read the result of a failed takeover. */
const resultRetentionMs = 600_000;
const idle: TakeoverDecision = { kind: "wait", wakeAt: never };

/** Decides what happens next to a takeover. The controller and its command both call this function. */
export function decideTakeover(
  view: IndexedView,
  stack: Stack,
  takeover: ComposeTakeover,
  now: Instant,
): TakeoverDecision {
  const { phase, phaseAt, project, nodeId } = takeover;
  const isDeploying = findUnfinishedRevision(stack) !== undefined;
  const hasServices = (): boolean => listServices(view, stack.id).length > 0;
  const enter = (next: TakeoverPhase): TakeoverDecision => ({ kind: "enter", phase: next });
  if (phase === "undone")
    return now < phaseAt + resultRetentionMs
      ? { kind: "wait", wakeAt: phaseAt + resultRetentionMs }
      : { kind: "forget" };
  if (phase === "done") return isDeploying || hasServices() ? idle : enter("releasing");
  if (view.node(nodeId) === undefined) return { kind: phase === "releasing" ? "forget" : "abandon" };
  if (phase === "preparing" || phase === "stopping")
    return isDeploying ? { kind: "send", operation: phase === "preparing" ? "prepare" : "stop" } : enter("undoing");
  if (phase === "starting") {
    if (isDeploying) return idle;
    // If nothing was running, the services stay for the next attempt, as after any first deploy.
    if (isProjectRunning(project)) return enter("undoing");
    return hasServices() ? idle : enter("releasing");
  }
  // Another client has created services since, so the project's containers must stay stopped.
  if (phase === "undoing" && hasServices()) return enter("done");
  if (hasStoppingTasks(view, stack.id, takeover)) return idle;
  return { kind: "send", operation: phase === "undoing" ? "undo" : "release" };
}

/** A task on another node that is down cannot reach the project's files. */
function hasStoppingTasks(view: IndexedView, stack: string, { nodeId }: ComposeTakeover): boolean {
  return view
    .find("service", "stack", stack)
    .filter(({ removedAt }) => removedAt !== undefined)
    .flatMap(({ id }) => view.tasksOfService(id))
    .filter((task) => isAssigned(task) && !isTerminal(task))
    .some((task) => task.nodeId === nodeId || (task.nodeId && view.node(task.nodeId)?.status.state === "ready"));
}
