import { getMaximum } from "../../../base/collections.ts";
import type { RolloutScope } from "../../../model/api/rollout-responses.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { exitedOnItsOwn, isLive, isTerminal, type Task } from "../../../model/task/task.ts";
import { type Health, listCurrentReplicas } from "./health.ts";
import { describeReplicas, type Replica, type RolloutContext } from "./replicas.ts";

/** An application may exit once or twice while it waits for another service. */
const maxExits = 3;
/** The node needs a moment to release the resources of the task that the restore has stopped. */
const placementGraceMs = 2_000;

/** Evaluates only the replica whose data a restore or a failover has replaced. */
export function evaluateRestoredSlot(
  service: ConfiguredService,
  { restoredSlot: slot = 0, restoredAt = "" }: RolloutScope,
  context: RolloutContext,
): { readonly health: Health; readonly replicas: readonly Replica[]; readonly desired: number } {
  const since = Date.parse(restoredAt);
  const tasks = listCurrentReplicas(context.view, service).filter((task) => slot === 0 || task.slot === slot);
  // Tasks that ended with the previous data are no failures of the restored data.
  const current = tasks.some(isLive)
    ? tasks.filter((task) => !(task.meta.createdAt < since && isTerminal(task)))
    : tasks;
  const replicas = describeReplicas(service, current, context);
  const exits = tasks.filter((task) => task.meta.createdAt >= since && exitedOnItsOwn(task)).length;
  // A slot without tasks may have been removed by scaling down.
  const desired = slot === 0 ? replicas.length : Number(slot <= (service.spec.Mode.Replicated?.Replicas ?? 1));
  const findFailure = ({ status: { Name, Error: error }, health, newest }: Replica): readonly string[] => {
    if (isBlocked(newest, context.view) && !(context.now < since + placementGraceMs))
      return [`task ${Name} cannot start: ${error}`];
    if (health?.kind === "failed") return [health.message];
    const hasCompleted = newest.status.state === "complete" && health?.kind === "running";
    if (!hasCompleted && exits < maxExits) return [];
    return [`task ${Name} failed: ${(!hasCompleted && error) || "the task exited with code 0"}`];
  };
  const [message] = replicas.flatMap(findFailure);
  if (message !== undefined) return { health: { kind: "failed", cause: "task", message }, replicas, desired };
  const stableTimes = replicas.flatMap(({ health }) => (health?.kind === "running" ? health.stableAt : []));
  const health: Health =
    stableTimes.length < desired
      ? { kind: "starting", message: "" }
      : { kind: "running", stableAt: getMaximum([0, ...stableTimes]) };
  return { health, replicas, desired };
}

/** Whether the node with the restored data accepts no task until a user acts. */
function isBlocked({ status, homeId }: Task, view: View): boolean {
  const node = homeId && view.node(homeId);
  if (status.state !== "pending" || node === undefined) return false;
  const isRejected = status.blocked?.kind === "noNode" && status.blocked.filters.length > 0;
  return isRejected || node.status.state === "down" || node.spec.Availability !== "active";
}
