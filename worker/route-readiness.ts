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

/** The result of the last check. A port is checked until it is open, and again whenever the task's routes change. */
export interface PortCheck {
  readonly at: MonotonicTime;
  readonly checked: readonly number[];
  readonly closed: readonly number[];
  readonly listeners: readonly string[];
}

export interface RouteReadiness {
  /** The time of the next check. Absent if all ports are open. */
  readonly checkAt?: MonotonicTime;
  /** Whether a starting task must keep waiting. */
  readonly isBlocked: boolean;
  readonly closedPorts?: ClosedPorts;
}

/** The time that an application gets to open its ports, unless its health check has a longer start period. */
export const routePortTimeoutMs = 60_000;
/** Most applications open their ports within this time. Reporting them earlier would cost a Raft write for each task. */
const quietMs = 3_000;
const pollMs = { first: 10, starting: 250, overdue: 1_000 } as const;

/** Returns undefined if the task's current ports have not been checked yet. */
export function getRouteReadiness(context: TaskContext, item: TaskItem): RouteReadiness | undefined {
  const { portCheck, report } = context;
  const ports = listCheckedPorts(item);
  if (ports.length === 0) return { isBlocked: false };
  if (portCheck === undefined || !isSame(portCheck.checked, ports)) return undefined;
  const { at, closed, listeners } = portCheck;
  if (closed.length === 0) return { isBlocked: false };
  const elapsedMs = at - (context.startedAt ?? at);
  const startPeriodMs = (item.spec.ContainerSpec.Healthcheck?.StartPeriod ?? 0) / nanosPerMs;
  // A restart of skeind resets `startedAt`, so also consult the last report.
  const isOverdue = report?.closedPorts?.isOverdue === true || elapsedMs >= Math.max(routePortTimeoutMs, startPeriodMs);
  const isBlocked = closed.some((port) => item.optionalPorts?.includes(port) !== true);
  const isQuiet = isBlocked && report?.state === "starting" && report.closedPorts === undefined && elapsedMs < quietMs;
  return {
    checkAt: at + (isOverdue ? pollMs.overdue : Math.min(pollMs.first + elapsedMs / 4, pollMs.starting)),
    isBlocked,
    ...(!isQuiet && { closedPorts: { ports: closed, listeners, ...(isOverdue && { isOverdue }) } }),
  };
}

/** A job is never a backend of a route. */
export function listCheckedPorts(item: TaskItem): readonly number[] {
  return item.desiredState === "complete" ? [] : listHttpRoutePorts(item);
}
