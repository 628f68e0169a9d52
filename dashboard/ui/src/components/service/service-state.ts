import type { Problem } from "../../../../../model/api/live.ts";
import { isJob, type ServiceRow } from "../../data/derive.ts";
import { getProblemState, getProblemTone } from "../../data/problems.ts";
import { getTaskTone, type Tone } from "../common.tsx";
import { describeUpdate } from "./update-label.ts";

type State = readonly [tone: Tone, label: string];

/** Only the managers decide that a service is unhealthy. Without a problem, the state describes what the service is doing. */
export function getServiceState(row: ServiceRow, problem: Problem | undefined): State {
  const { update, isStopped } = row.service;
  const progress =
    isStopped || update === undefined || update.state.endsWith("completed") ? undefined : describeUpdate(update);
  if (progress !== undefined && (progress.tone === "bad" || problem?.level !== "error"))
    return [progress.tone, progress.label];
  if (problem !== undefined) return [getProblemTone(problem), getProblemState(problem)];
  if (isStopped) return ["off", "stopped"];
  return isJob(row.service) ? getJobActivity(row) : getServiceActivity(row);
}

function getServiceActivity({ service, tasks, running, desired }: ServiceRow): State {
  // The managers report an empty slot as a problem, unless its task was meant to exit.
  if (tasks.length === 0) return ["off", (service.replicas ?? 0) > 0 ? "completed" : "no tasks"];
  if (running < desired || running === 0) return ["busy", desired === 0 ? "stopping" : "starting"];
  return tasks.some(({ isReady, isAway }) => isReady === false && !isAway)
    ? ["busy", "not ready"]
    : ["good", "running"];
}

function getJobActivity({ service, tasks, running }: ServiceRow): State {
  if (running > 0) return ["good", "running"];
  if (tasks.some((task) => getTaskTone(task) === "busy")) return ["busy", "starting"];
  if (!service.isScheduled) return ["good", "complete"];
  return ["off", service.nextRun === undefined ? "suspended" : "scheduled"];
}
