import { type MonotonicTime, nanosPerMs } from "../base/clock.ts";
import { listHttpRoutePorts } from "../model/http/route-ports.ts";
import { isSame } from "../model/service/spec-equality.ts";
import type { TaskItem } from "../model/task/assignment.ts";
import type { ClosedPorts } from "../model/task/closed-ports.ts";
import type { TaskContext } from "./step.ts";

/*
 * Decides when to check the ports of a task's HTTP routes, and what to report about them. The worker never stops a task
 * because of a closed port: a restart would not correct the port, and a slow application would never finish starting.
 */

/** The result of the last check. */
export interface PortCheck {
  readonly at: MonotonicTime;
  readonly checked: readonly number[];
  readonly closed: readonly number[];
  readonly listeners: readonly string[];
  /** Set if the ports of a running task were all open before: the time of the first check that found one closed. */
  readonly closedAt?: MonotonicTime;
}

export interface RouteReadiness {
  /** The time of the next check. Absent if the task has no route ports. */
  readonly checkAt?: MonotonicTime;
  /** Whether a starting task must keep waiting. */
  readonly isBlocked: boolean;
  readonly closedPorts?: ClosedPorts;
}

/** The time that an application gets to open its ports, unless its health check has a longer start period. */
export const routePortTimeoutMs = 60_000;
/** Most applications open their ports within this time. Reporting them earlier would cost a Raft write for each task. */
const quietMs = 3_000;
const pollMs = { first: 10, starting: 250, overdue: 1_000, open: 5_000 } as const;

/** Returns undefined if the task's current ports have not been checked yet. */
export function getRouteReadiness(context: TaskContext, item: TaskItem): RouteReadiness | undefined {
  const { portCheck, report } = context;
  const ports = listCheckedPorts(item);
  if (ports.length === 0) return { isBlocked: false };
  if (portCheck === undefined || !isSame(portCheck.checked, ports)) return undefined;
  const { at, closed, listeners, closedAt } = portCheck;
  // A server can exit while its container keeps running, for example under a shell script or a file watcher.
  if (closed.length === 0) return { checkAt: at + pollMs.open, isBlocked: false };
  const elapsedMs = at - (closedAt ?? context.startedAt ?? at);
  const startPeriodMs = (item.spec.ContainerSpec.Healthcheck?.StartPeriod ?? 0) / nanosPerMs;
  // A restart of skeind resets `startedAt`, so also consult the last report.
  const isOverdue = report?.closedPorts?.isOverdue === true || elapsedMs >= Math.max(routePortTimeoutMs, startPeriodMs);
  const isBlocked = closed.some((port) => item.optionalPorts?.includes(port) !== true);
  const wasOpen =
    closedAt !== undefined || (report?.closedPorts?.wasOpen === true && isSame(report.closedPorts.ports, closed));
  const mayOpenSoon = wasOpen || (isBlocked && report?.state === "starting");
  const isQuiet = mayOpenSoon && report?.closedPorts === undefined && elapsedMs < quietMs;
  return {
    checkAt: at + (isOverdue ? pollMs.overdue : Math.min(pollMs.first + elapsedMs / 4, pollMs.starting)),
    isBlocked,
    ...(!isQuiet && {
      closedPorts: { ports: closed, listeners, ...(isOverdue && { isOverdue }), ...(wasOpen && { wasOpen }) },
    }),
  };
}

/** Adds `closedAt` to the result of a check, if a port has closed since the task became ready. */
export function withClosingTime(
  { portCheck: previous, report }: Pick<TaskContext, "portCheck" | "report">,
  check: PortCheck,
): PortCheck {
  if (report?.state !== "running" || previous === undefined || check.closed.length === 0) return check;
  if (!isSame(previous.checked, check.checked)) return check;
  const closedAt = previous.closed.length === 0 ? check.at : previous.closedAt;
  return closedAt === undefined ? check : { ...check, closedAt };
}

/** A job is never a backend of a route. */
export function listCheckedPorts(item: TaskItem): readonly number[] {
  return item.desiredState === "complete" ? [] : listHttpRoutePorts(item);
}
