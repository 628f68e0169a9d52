import type { Instant } from "../../../base/clock.ts";
import type { TaskStatus } from "../../../model/api/responses.ts";
import type { ReplicaStatus } from "../../../model/api/rollout-responses.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getHostname } from "../../../model/node/description.ts";
import { type ConfiguredService, isJob } from "../../../model/service/service.ts";
import { describeIgnoredSignal } from "../../../model/task/ignored-signal.ts";
import { exitedOnItsOwn, hasFailed, isLive, isTerminal, mayBeRunning, type Task } from "../../../model/task/task.ts";
import { evaluateSlot, type Health } from "./health.ts";

export interface RolloutContext {
  readonly view: View;
  readonly now: Instant;
  /** Returns the status that the task list shows. */
  readonly describeTask: (task: Task) => TaskStatus;
  /** Returns the warning of an optional feature, which all replicas show. */
  readonly findWarning?: (service: ConfiguredService) => string | undefined;
}

export interface Replica {
  readonly status: ReplicaStatus;
  readonly health: Health | undefined;
  readonly newest: Task;
}

/** Groups the tasks, which are sorted oldest first, by replica. Omits the replicas that have been removed. */
export function describeReplicas(
  service: ConfiguredService,
  tasks: readonly Task[],
  context: RolloutContext,
): readonly Replica[] {
  const Warning =
    context.findWarning?.(service) ??
    describeIgnoredSignal(context.view.tasksOfService(service.id), service.spec.TaskTemplate.ContainerSpec);
  const replicas = [...Map.groupBy(tasks, (task) => getReplicaName(service, task, context.view))].flatMap(
    ([name, all]) => {
      const [health, newest] = [evaluateSlot(service, all), all.at(-1)];
      if (newest === undefined || (health === undefined && !hasFailed(newest))) return [];
      const isDone =
        health?.kind === "running" && (!isJob(service.spec) || all.some(({ status }) => status.state === "complete"));
      const status = {
        Name: name,
        ...(Warning !== undefined && { Warning }),
        ...describeNewestTask(newest, context),
        IsDone: isDone,
        ...findError(all, context),
      };
      return [{ status: isDone ? status : { ...status, ...findCrash(all, context) }, health, newest }];
    },
  );
  return replicas.sort(
    (left, right) => left.newest.slot - right.newest.slot || (left.status.Name < right.status.Name ? -1 : 1),
  );
}

/** Counts the tasks that a stopped service still has, and describes those that cannot stop. One-off tasks keep running. */
export function describeStoppingReplicas(
  service: ConfiguredService,
  view: View,
): { readonly left: number; readonly blocked: readonly ReplicaStatus[] } {
  const left = [...view.tasksOfService(service.id)].filter((task) => task.role.kind !== "run" && mayBeRunning(task));
  const blocked = left.flatMap((task) => {
    const node = task.nodeId && view.node(task.nodeId);
    if (node?.status.state !== "down") return [];
    const error = `node ${getHostname(node)} is down, so the task may still be running: use --detach to stop without waiting`;
    return { Name: getReplicaName(service, task, view), State: "unknown", IsDone: false, Error: error };
  });
  return { left: left.length, blocked };
}

function getReplicaName({ spec }: ConfiguredService, { slot, nodeId }: Task, view: View): string {
  if ((spec.Mode.Global ?? spec.Mode.GlobalJob) === undefined) return `${spec.Name}.${slot}`;
  const node = nodeId && view.node(nodeId);
  return `${spec.Name}.${node === undefined ? nodeId : getHostname(node)}`;
}

function describeNewestTask(
  task: Task,
  { describeTask }: RolloutContext,
): Pick<ReplicaStatus, "State" | "PullProgress" | "Warning"> {
  const { State, Message = "", ImageWarning } = describeTask(task);
  // Images are pulled in these two states. A message that only repeats the state's name is not a progress report.
  const isPulling = (State === "preparing" || State === "starting") && Message !== "" && Message !== State;
  return {
    State,
    ...(isPulling && { PullProgress: Message }),
    ...(ImageWarning !== undefined && { Warning: ImageWarning }),
  };
}

/** A task that was replaced while it waited keeps its last reason, which no longer applies. */
function findError(
  tasks: readonly Task[],
  { describeTask, now }: RolloutContext,
): Pick<ReplicaStatus, "Error" | "ErrorID"> {
  for (const task of tasks.toReversed()) {
    const error = task === tasks.at(-1) || isLive(task) || exitedOnItsOwn(task) ? describeTask(task).Err : undefined;
    if (error === undefined || error === "") continue;
    const hasDuration = task.away !== undefined || (task.startAfter ?? 0) > now;
    return { Error: error, ...(hasDuration && { ErrorID: `${task.id} ${task.status.error ?? ""}` }) };
  }
  return {};
}

function findCrash(tasks: readonly Task[], { describeTask }: RolloutContext): Pick<ReplicaStatus, "Crash"> {
  const task = tasks.findLast(isTerminal);
  if (task === undefined || !(hasFailed(task) || (task.status.state === "complete" && task.jobIteration === undefined)))
    return {};
  return { Crash: { TaskID: task.id, Error: describeTask(task).Err || "the task exited with code 0" } };
}
