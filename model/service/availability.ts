import type { View } from "../cluster/view.ts";
import { minAvailableLabel } from "../labels/min-available.ts";
import { getServiceSettings } from "../labels/settings.ts";
import { getHostname } from "../node/description.ts";
import { getServingService, isReplica } from "../release/hold.ts";
import { failsReadyCheck, passesPrimaryCheck } from "../task/checks.ts";
import {
  compareByAge,
  isAssigned,
  isAvailable,
  isDesiredAlive,
  isLive,
  isRunning,
  isSuccessor,
  type Task,
} from "../task/task.ts";
import { isWithdrawn } from "../task/withdrawal.ts";
import { getMajority } from "./members.ts";
import type { Service } from "./service.ts";
import type { ServiceSpec } from "./spec.ts";

/* Explains why a planned change does not stop the next task. */

type AvailabilityView = Pick<View, "node" | "tasksOfService">;

const maxListedReplicas = 3;

/**
 * Returns the primaries that must keep running although they are not ready. Their check may only have timed out: an
 * available member suggests that the primary works, and the available members are too few to take over.
 */
export function listIndispensablePrimaries(tasks: readonly Task[], spec: ServiceSpec): readonly Task[] {
  const available = tasks.filter(isAvailable).length;
  if (available === 0 || available >= Math.min(getMajority(spec), getServiceSettings(spec).minAvailable)) return [];
  return tasks.filter(
    (task) => isLive(task) && task.away === undefined && !isAvailable(task) && passesPrimaryCheck(task),
  );
}

/** Returns undefined if the service can spare these tasks. */
export function describeShortage(view: AvailabilityView, service: Service, stopping: number): string | undefined {
  const { minAvailable } = getServiceSettings(service.spec);
  const tasks = listReplicaTasks(view, service);
  const available = tasks.filter(isAvailable).length;
  if (minAvailable === 0 || available - stopping >= minAvailable) return undefined;
  const label = service.spec.Labels[minAvailableLabel];
  const rule =
    label === undefined
      ? `a majority of the members; ${minAvailableLabel} overrides this`
      : `${minAvailableLabel}=${label}`;
  const causes = [...Map.groupBy(tasks, ({ slot }) => slot)]
    .filter(([, slotTasks]) => !slotTasks.some(isAvailable))
    .sort(([left], [right]) => left - right)
    .slice(0, maxListedReplicas)
    .flatMap(([, slotTasks]) => {
      // A prepared successor only waits for the unready task.
      const unready = slotTasks.filter((task) => isRunning(task) && task.away === undefined);
      return (unready.length > 0 ? unready : slotTasks).slice(-1).map((task) => describeUnavailableTask(view, task));
    });
  const required = `${minAvailable} ${minAvailable === 1 ? "replica" : "replicas"} must stay available (${rule})`;
  return causes.length === 0 ? required : `${required}, but ${causes.join(" and ")}`;
}

/** Returns undefined unless the rolling update waits for a `ready` check or for `skein.min-available`. */
export function describeUpdateWait(view: AvailabilityView, service: Service): string | undefined {
  const tasks = listReplicaTasks(view, service);
  const kept = [...tasks.filter(isAvailable), ...listIndispensablePrimaries(tasks, getServingService(service).spec)];
  const keptIds = new Set(kept.map(({ id }) => id));
  const isHeldBack = tasks.some((task) => isSuccessor(task) && keptIds.has(task.startAfterTask));
  const shortage = isHeldBack ? describeShortage(view, service, 1) : undefined;
  const unready = tasks.find(
    (task) => task.specVersion === service.specVersion && task.away === undefined && failsReadyCheck(task),
  );
  return shortage ?? (unready && describeUnavailableTask(view, unready));
}

function listReplicaTasks(view: AvailabilityView, { id }: Service): readonly Task[] {
  return [...view.tasksOfService(id)].filter((task) => isDesiredAlive(task) && isReplica(task)).sort(compareByAge);
}

function describeUnavailableTask(view: AvailabilityView, task: Task): string {
  const nodeId = task.nodeId ?? task.homeId;
  const node = nodeId && view.node(nodeId);
  const subject = task.slot === 0 && node ? `the task on ${getHostname(node)}` : `replica ${task.slot}`;
  if (node?.status.state === "down") return `${subject} is on ${getHostname(node)}, which is down`;
  if (!isLive(task)) return `${subject} has stopped`;
  if (node && isWithdrawn(task))
    return `${subject} waits for ${getHostname(node)} to recover (${task.withdrawal.cause})`;
  if (!isAssigned(task)) {
    const isDrained = node?.spec.Availability === "drain";
    return isDrained ? `${subject} needs ${getHostname(node)}, which is drained` : `${subject} has no node`;
  }
  if (!failsReadyCheck(task)) return `${subject} is starting`;
  const output = task.status.checks?.ready?.output ?? "";
  return `${subject} is not ready${output === "" ? "" : ` (${output})`}`;
}
