import type { Task } from "../../model/api/responses.ts";
import { oneOffLabel } from "../../model/labels/takeover.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";

/* Pure functions that read the task history of one service in the cluster that is about to be stopped. */

/** A task that has failed after a longer time does not indicate a crash loop. */
const crashLoopMs = 300_000;
/** The tasks of a crash loop do not all live equally long. */
const lifetimeMarginMs = 5_000;
/** Few one-off tasks run longer. */
const serverLifetimeMs = 300_000;

export function getSlot({ Slot, NodeID }: Task): number | string | undefined {
  return Slot || NodeID;
}

/** Lists the tasks of each slot, newest first. */
function listHistories(tasks: readonly Task[]): readonly (readonly Task[])[] {
  const kept = tasks.filter(({ DesiredState }) => DesiredState !== "remove");
  const sorted = kept.toSorted((a, b) => Date.parse(b.CreatedAt) - Date.parse(a.CreatedAt));
  return [...Map.groupBy(sorted, getSlot).values()];
}

/**
 * Lists the one-off tasks that the orchestrator will not restart, such as database migrations. Before Docker 20.10
 * added jobs, this was the usual way to run a task once.
 */
export function listFinishedTasks({ TaskTemplate }: ServiceSpec, tasks: readonly Task[]): readonly Task[] {
  const { Condition = "any" } = TaskTemplate.RestartPolicy ?? {};
  const states = { any: [], "on-failure": ["complete"], none: ["complete", "failed"] }[Condition];
  return listHistories(tasks).flatMap(([last]) =>
    last && states.some((state) => state === last.Status.State) ? last : [],
  );
}

/**
 * Whether exit code 0 may mean that a server was stopped, for example by a reboot. Both servers and one-off tasks have
 * the conditions "on-failure" and "none", so only the user can tell them apart.
 */
export function mayBeStoppedServer({ Labels, TaskTemplate }: ServiceSpec): boolean {
  return (TaskTemplate.RestartPolicy?.Condition ?? "any") !== "any" && Labels?.[oneOffLabel] !== "true";
}

/** Whether a finished task has run for a long time, or has the ports or the health check of a server. */
export function isLikelyStoppedServer(spec: ServiceSpec, task: Task): boolean {
  const [test = "NONE"] = spec.TaskTemplate.ContainerSpec.Healthcheck?.Test ?? [];
  const hasPorts = (spec.EndpointSpec?.Ports ?? []).length > 0;
  return mayBeStoppedServer(spec) && (hasPorts || test !== "NONE" || getLifetimeMs(task) >= serverLifetimeMs);
}

export function formatStoppedServerAdvice({ Name }: ServiceSpec, cli: string): string {
  return (
    `If it is a server, run \`${cli} service update --force ${Name}\` on a manager. ` +
    `If the task must not run again, run \`${cli} service update --detach --label-add ${oneOffLabel}=true ${Name}\``
  );
}

/**
 * Lists one task for each slot whose tasks keep exiting: the last task that had a container, because its node has the
 * data. `now` is the manager's time.
 */
export function listFailingTasks(spec: ServiceSpec, tasks: readonly Task[], now: number): readonly Task[] {
  const finished = listFinishedTasks(spec, tasks);
  return listHistories(tasks).flatMap((history) => {
    const started = history.filter(({ Status }) => Status.State === "running" || isExitState(Status.State));
    const running = history.find(
      ({ DesiredState, Status }) => DesiredState === "running" && Status.State === "running",
    );
    const [last] = started;
    if (running !== undefined) return isInCrashLoop(running, started, now) ? running : [];
    if (last === undefined || !isExitState(last.Status.State) || finished.includes(last)) return [];
    // A replacement that is still starting after a single failure, such as a reboot, is not part of a crash loop.
    const isReplaced = history[0] !== last;
    const quickExits = started
      .slice(0, 2)
      .filter((task) => isExitState(task.Status.State) && getLifetimeMs(task) < crashLoopMs);
    if (isReplaced && quickExits.length < 2) return [];
    return history.find(({ Status }) => Status.ContainerStatus?.ContainerID) ?? last;
  });
}

function getLifetimeMs({ Status, CreatedAt }: Task): number {
  return Date.parse(Status.Timestamp) - Date.parse(CreatedAt);
}

function isExitState(state: string): boolean {
  return ["complete", "failed", "rejected"].includes(state);
}

/** Whether the two previous tasks have failed with the same spec, and the running task has not outlived them yet. */
function isInCrashLoop(running: Task, history: readonly Task[], now: number): boolean {
  const getVersion = ({ Spec }: Task): string => JSON.stringify([Spec.ContainerSpec, Spec.ForceUpdate]);
  const lifetimes = history
    .filter((task) => task !== running)
    .slice(0, 2)
    .filter((task) => task.Status.State === "failed" && getVersion(task) === getVersion(running))
    .map(getLifetimeMs)
    .filter((lifetimeMs) => lifetimeMs < crashLoopMs);
  const uptimeMs = now - Date.parse(running.Status.Timestamp);
  return lifetimes.length === 2 && uptimeMs < Math.max(...lifetimes) + lifetimeMarginMs;
}
