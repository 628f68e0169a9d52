import type * as answer from "../../model/api/responses.ts";
import type { View } from "../../model/cluster/view.ts";
import { getMode, isJob, type Mode, type Service } from "../../model/service/service.ts";
import { failsReadyCheck } from "../../model/task/checks.ts";
import { isCommand } from "../../model/task/role.ts";
import { isDesiredAlive, type Task } from "../../model/task/task.ts";

/** Omits the tasks that were stopping when their node went down. They never get `away`, and would count as running. */
export function omitStoppingTasksOnDownNodes(view: View, tasks: Iterable<Task>): readonly Task[] {
  const isOnDownNode = ({ nodeId }: Task): boolean =>
    nodeId !== undefined && view.node(nodeId)?.status.state === "down";
  return [...tasks].filter((task) => task.status.state !== "running" || isDesiredAlive(task) || !isOnDownNode(task));
}

/** After a restore, a task counts as interrupted until its node has reported, because that node may no longer exist. */
export function listCountedTasks(view: View, { id }: Service): readonly Task[] {
  return omitStoppingTasksOnDownNodes(view, view.tasksOfService(id)).map((task) =>
    task.nodeId !== undefined && view.volumeReport(task.nodeId)?.isFromBackup === true
      ? { ...task, status: { ...task.status, isInterrupted: true } }
      : task,
  );
}

/** Counts tasks for `docker service ls`. For a job, only the current iteration is counted. */
export function countTasks(service: Service, tasks: Iterable<Task>): answer.TaskCounts {
  const mode = getMode(service.spec.Mode);
  const countedTasks = [...tasks].filter((task) =>
    isJob(service.spec) ? task.jobIteration === service.jobIteration : !isCommand(task),
  );
  const count = (accepts: (task: Task) => boolean): number => countedTasks.filter(accepts).length;
  const countDesiredTasks = (): number => {
    switch (mode.kind) {
      case "replicated":
        return mode.replicas;
      case "replicated-job":
        return mode.concurrent;
      case "global":
        return count((task) => task.desiredState === "running" && task.away === undefined);
      case "global-job":
        return count(
          (task) => task.desiredState === "complete" && task.away === undefined && task.status.state !== "complete",
        );
    }
  };
  // Count each slot or node only once, because a task on a failed node and its replacement may both have completed.
  const countCompletedTasks = (): number => {
    const completedTasks = isJob(service.spec) ? countedTasks.filter((task) => task.status.state === "complete") : [];
    return new Set(completedTasks.map((task) => getCompletionKey(mode.kind, task))).size;
  };
  const isCounted = ({ status, away }: Task): boolean =>
    status.state === "running" && !status.isInterrupted && away === undefined;
  const UnreadyTasks = count((task) => isCounted(task) && isDesiredAlive(task) && failsReadyCheck(task));
  return {
    RunningTasks: count(isCounted),
    DesiredTasks: countDesiredTasks(),
    CompletedTasks: countCompletedTasks(),
    ...(UnreadyTasks > 0 && { UnreadyTasks }),
  };
}

/** Returns the slot of a replicated job's task, or the node of a global job's task. */
function getCompletionKey(kind: Mode["kind"], task: Task): string | number | undefined {
  return kind === "replicated-job" ? task.slot : task.nodeId;
}
