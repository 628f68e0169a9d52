import type { Instant } from "../../../../base/clock.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { isStopped } from "../../../../model/labels/stopped.ts";
import { getServingService } from "../../../../model/release/hold.ts";
import { type ConfiguredService, isJob } from "../../../../model/service/service.ts";
import type { StackAction } from "../../../../model/stack/action.ts";
import type { StackActionStatus, StackStatusRow } from "../../../../model/stack/api.ts";
import { formatRfc3339 } from "../../../api/convert/meta.ts";
import { evaluateReplicas } from "../../../plan/rollout/health.ts";
import { countTasks } from "../../../problems/task-counts.ts";
import { decideAction } from "../actions/decide.ts";
import { listConfirmedTasks, listDownNodes } from "../down-nodes.ts";
import { runsOnDeploy } from "../jobs.ts";

/* Describes a stack for the table that ends a deploy, and for the progress of a stop, start or restart. */

export function describeRow(view: View, service: ConfiguredService): Omit<StackStatusRow, "Runs"> {
  const { id, spec } = service;
  const {
    RunningTasks,
    DesiredTasks,
    CompletedTasks = 0,
  } = countTasks(getServingService(service), view.tasksOfService(id));
  const DownNodes = listDownNodes(view, service);
  // Docker's count includes the tasks that are stopping, and the tasks on a node that has just gone down.
  const running = isJob(spec) ? RunningTasks : listConfirmedTasks(view, service).length;
  const getState = (): StackStatusRow["State"] => {
    if (isStopped(spec)) return "stopped";
    if (spec.Labels["skein.schedule.suspend"] === "true") return "suspended";
    if (isJob(spec)) return runsOnDeploy(spec) ? "job" : "scheduled";
    if (running > 0) return running < DesiredTasks ? "degraded" : "running";
    if (spec.Mode.Replicated?.Replicas === 0) return "scaled to 0";
    if (DownNodes.length > 0 || evaluateReplicas(view, service).kind !== "running") return "not running";
    const hasCompleted = [...view.tasksOfService(id)].some(({ status }) => status.state === "complete");
    return hasCompleted ? "completed" : DesiredTasks === 0 ? "no eligible node" : "not running";
  };
  const Tasks = isJob(spec) && running === 0 ? `${CompletedTasks} completed` : `${running}/${DesiredTasks}`;
  return { Name: spec.Name, Tasks, State: getState(), DownNodes };
}

const verbs = { stop: "Stopping", start: "Starting", restart: "Restarting" } as const;

export function describeAction(view: View, stack: string, action: StackAction, now: Instant): StackActionStatus {
  const { kind, state, groups, step, error, failure } = action;
  const decision = state === "running" ? decideAction(view, stack, action, now) : undefined;
  return {
    Kind: kind,
    State: state,
    StartedAt: formatRfc3339(action.startedAt),
    Steps: groups
      .slice(0, step)
      .flat()
      .map(({ name, skipReason }) =>
        skipReason === undefined ? `${verbs[kind]} service ${name}` : `Skipping service ${name}: ${skipReason}`,
      ),
    Progress: decision?.kind === "wait" ? decision.progress : [],
    Remaining: groups
      .slice(step)
      .flat()
      .map(({ name }) => name),
    Warnings: action.warnings,
    ...(error !== undefined && { Error: error }),
    ...(failure && { Failure: failure }),
  };
}
