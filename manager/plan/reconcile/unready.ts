import { type Instant, nanosPerMs } from "../../../base/clock.ts";
import { getMaximum } from "../../../base/collections.ts";
import { formatWaitTime } from "../../../base/duration.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getMajority, isMember } from "../../../model/service/members.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { failsReadyCheck, getUnreadyCheckName } from "../../../model/task/checks.ts";
import { getUpSince, isAvailable, isRunning, type Task } from "../../../model/task/task.ts";

/* A `ready` check never stops a task, so a new task that keeps failing the check must fail its update by a deadline. */

/** A member first has to catch up with its set. Other tasks get as long as for opening the port of a route. */
const timeoutsMs = { member: 600_000, other: 60_000 } as const;

export interface ReadyDeadline {
  readonly task: Task;
  readonly at: Instant;
  /** The cause of the failure, once the deadline has passed. */
  readonly cause: string;
}

/** Returns the earliest deadline of an update's new tasks. `replicas` are all the wanted tasks, old and new. */
export function findReadyDeadline(
  view: View,
  { spec, updateStatus }: ConfiguredService,
  created: readonly Task[],
  replicas: readonly Task[],
): ReadyDeadline | undefined {
  const started = created.filter((task) => isRunning(task) && task.away === undefined && !task.status.isInterrupted);
  const unready = started.filter(failsReadyCheck);
  if (unready.length === 0) return undefined;
  // A member cannot become ready without a majority to join, so its time starts with the last change among its peers.
  const peers = isMember(spec.TaskTemplate) ? [...started, ...replicas.filter(isAvailable)] : [];
  if (new Set(peers.map(({ slot }) => slot)).size < getMajority(spec)) return undefined;
  const startPeriodMs = (spec.TaskTemplate.ContainerSpec.Healthcheck?.StartPeriod ?? 0) / nanosPerMs;
  const timeoutMs = Math.max(startPeriodMs, isMember(spec.TaskTemplate) ? timeoutsMs.member : timeoutsMs.other);
  // A task's times do not show that its node has just returned, or has just reconnected to a new leader.
  const getChangedAt = (task: Task): Instant =>
    Math.max(getUpSince(task), task.status.timestamp, (task.nodeId && view.node(task.nodeId)?.meta.updatedAt) || 0);
  const earliest = getMaximum([updateStatus?.startedAt ?? 0, ...peers.map(getChangedAt)]);
  const getDeadline = (task: Task): Instant => Math.max(earliest, getChangedAt(task)) + timeoutMs;
  const task = unready.reduce((first, other) => (getDeadline(other) < getDeadline(first) ? other : first));
  const { output, keepsTraffic } = task.status.checks?.ready ?? {};
  // A task that kept its traffic has already started, so more time would not help.
  const fix = keepsTraffic
    ? ""
    : "; if the application needs more time, raise --health-start-period (healthcheck.start_period)";
  const cause = `the ${getUnreadyCheckName(task)} still fails after ${formatWaitTime(timeoutMs)}: ${output}${fix}`;
  return { task, at: getDeadline(task), cause };
}
