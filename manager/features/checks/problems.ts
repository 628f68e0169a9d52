import type { Instant } from "../../../base/clock.ts";
import { getMaximum } from "../../../base/collections.ts";
import type { Problem } from "../../../model/api/live.ts";
import type { Explanation } from "../../../model/api/responses.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { getNodeName } from "../../../model/node/description.ts";
import { isReplica } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import {
  failsReadyCheck,
  getUnreadyCheckName,
  passesPrimaryCheck,
  withholdsTraffic,
} from "../../../model/task/checks.ts";
import { isRunning, type Task } from "../../../model/task/task.ts";

/** A start, an election and a switchover all cause these states briefly. */
const graceMs = { unready: 60_000, noPrimary: 30_000, twoPrimaries: 5_000 } as const;

type Finding = Pick<Problem, "level" | "state" | "title" | "cause" | "since" | "task">;

export function findCheckProblems(view: View, service: Service, now: Instant): readonly Problem[] {
  const { id, spec } = service;
  const { ready, primary } = getServiceSettings(spec).checks;
  if (ready === undefined && primary === undefined) return [];
  const running = [...view.tasksOfService(id)]
    .filter((task) => isReplica(task) && isRunning(task))
    .sort((left, right) => left.slot - right.slot);
  const unready = checkReadiness(view, spec.Name, running, now);
  const primaryFinding = primary && checkPrimary(view, spec.Name, running, now);
  const toProblem = (kind: string, finding: Finding): Problem => ({
    id: `${kind}/${id}`,
    about: { kind: "service", id, name: spec.Name },
    command: `skein service ps --no-trunc ${spec.Name}`,
    action: { kind: "logs" },
    ...finding,
  });
  // If no task is ready, the missing primary is the same outage.
  if (unready?.level === "error") {
    const suffix = primaryFinding?.state === "no primary" ? ", and has no primary" : "";
    return [toProblem("unready", { ...unready, title: unready.title + suffix })];
  }
  return [
    ...(unready ? [toProblem("unready", unready)] : []),
    ...(primaryFinding ? [toProblem("primary", primaryFinding)] : []),
  ];
}

/**
 * A user who asks needs the answer at once, so this lists the problems that are still within their grace period. The
 * explanation already has the due problems of single tasks, with their logs.
 */
export function explainChecks(view: View, service: Service, now: Instant): Pick<Explanation, "Warnings"> {
  const due = new Set(findCheckProblems(view, service, now).flatMap(({ id, task }) => (task === undefined ? [] : id)));
  const early = findCheckProblems(view, service, now + graceMs.unready).filter(({ id }) => !due.has(id));
  return early.length === 0 ? {} : { Warnings: early.map(({ title, cause }) => `${title}: ${cause}`) };
}

function checkReadiness(view: View, name: string, running: readonly Task[], now: Instant): Finding | undefined {
  const reachable = running.filter(({ away }) => away === undefined);
  const unready = reachable.filter(failsReadyCheck);
  const getSince = ({ status }: Task): Instant => status.checks?.ready?.since ?? now;
  const [task] = unready.toSorted((left, right) => getSince(left) - getSince(right));
  if (task === undefined || now - getSince(task) < graceMs.unready) return undefined;
  const isServed = reachable.some(({ status }) => !withholdsTraffic(status.checks));
  const subject = unready.length === 1 ? `A task of ${name} is` : `${unready.length} tasks of ${name} are`;
  return {
    level: isServed ? "warning" : "error",
    state: isServed ? "degraded" : "not ready",
    title: `${isServed ? subject : `${name} is`} not ready`,
    cause: `the ${getUnreadyCheckName(task)} of ${describeTask(view, task)} fails: ${task.status.checks?.ready?.output}`,
    since: getSince(task),
    task: task.id,
  };
}

function checkPrimary(view: View, name: string, running: readonly Task[], now: Instant): Finding | undefined {
  const reachable = running.filter(({ away }) => away === undefined);
  const passing = reachable.filter(passesPrimaryCheck);
  const getSince = ({ away, status }: Task): Instant => away ?? status.checks?.primary?.since ?? status.timestamp;
  if (passing.length > 1) {
    const since = getMaximum(passing.map(getSince));
    if (now - since < graceMs.twoPrimaries) return undefined;
    const tasks = passing.map((task) => describeTask(view, task)).join(" and ");
    const cause = `${tasks} pass the primary check. Only one task gets the traffic; check whether their data has diverged`;
    return { level: "error", title: `${name} has ${passing.length} primaries`, cause, since };
  }
  // Without a running task, the service has a task problem.
  const task = reachable.find(({ status }) => status.checks?.primary !== undefined) ?? reachable[0];
  if (passing.length === 1 || task === undefined) return undefined;
  // The rows do not record which of the stopped tasks was the primary.
  const stoppedAt = [...view.tasksOfService(task.serviceId)].flatMap((other) => other.stoppingSince ?? []);
  const since = getMaximum([...running.map(getSince), ...stoppedAt]);
  if (now - since < graceMs.noPrimary) return undefined;
  const output = task.status.checks?.primary?.output ?? "its node has reported no result";
  const cause = `no reachable task passes the primary check; ${describeTask(view, task)}: ${output}`;
  return { level: "error", state: "no primary", title: `${name} has no primary`, cause, since, task: task.id };
}

function describeTask(view: View, { slot, nodeId }: Task): string {
  return `${slot > 0 ? `slot ${slot}` : "the task"}${nodeId === undefined ? "" : ` on ${getNodeName(view, nodeId)}`}`;
}
