import { type MonotonicTime, never } from "../base/clock.ts";
import { times } from "../model/shared/limit.ts";
import type { TaskItem } from "../model/task/assignment.ts";
import { type CheckResult, healthRecheckFailure } from "../model/task/checks.ts";
import type { AwaitedPorts } from "./awaited-ports.ts";
import type { ContainerStatus } from "./container.ts";

/*
 * The engine runs the first health check only after a full interval, which is 30 seconds by default. The worker runs the
 * same check earlier, so that a start takes as long as the application needs.
 */

/** The worker's last run of a starting container's health check. */
export interface HealthProbe {
  readonly at: MonotonicTime;
  readonly hasPassed: boolean;
  readonly firstPassedAt?: MonotonicTime | undefined;
}

const probeDelayMs = { first: 250, max: 5_000 } as const;

/** Probes become less frequent the longer the application takes to start. */
export function getProbeTime(startedAt: MonotonicTime, last: HealthProbe | undefined): MonotonicTime {
  const at = last?.at ?? startedAt;
  return at + Math.min(probeDelayMs.first + Math.max(0, at - startedAt) / 8, probeDelayMs.max);
}

const recheckMs = 2_000;

interface ProbedTask {
  readonly healthProbe?: HealthProbe;
  readonly container?: Pick<ContainerStatus, "health"> | undefined;
}

/**
 * One early pass proves little, so a running task is checked again during the default monitor period, then less and less
 * often until the engine's own check has passed, and for as long as it fails. The engine would report the failure only
 * after all retries.
 */
export function getRecheckTime({ healthProbe, container }: ProbedTask): MonotonicTime {
  if (healthProbe?.firstPassedAt === undefined) return never;
  const { at, hasPassed, firstPassedAt } = healthProbe;
  if (!hasPassed || at + recheckMs <= firstPassedAt + times.updateMonitorMs) return at + recheckMs;
  return container?.health === "starting" ? at + Math.max(recheckMs, (at - firstPassedAt) / 2) : never;
}

/** A failed recheck counts as a failed `ready` check, so that an update waits, and then fails. */
export function getRecheckFailure({ healthProbe }: ProbedTask): CheckResult | undefined {
  if (healthProbe?.firstPassedAt === undefined || healthProbe.hasPassed) return undefined;
  return healthRecheckFailure;
}

/**
 * Returns the ports of which a new container must open one before the worker runs its check. Published checks assume
 * that the first interval hides the entry point's work: `pg_isready` passes against the temporary server that
 * initializes a database, and an early `rabbitmq-diagnostics` creates a cookie file that the server cannot read.
 */
export function getProbePorts(item: TaskItem, { exposedPorts = [] }: ContainerStatus): AwaitedPorts | undefined {
  const targetPorts = item.ports.flatMap(({ Protocol, TargetPort }) => (Protocol === "tcp" ? TargetPort : []));
  const ports = [...exposedPorts, ...targetPorts];
  return ports.length === 0 ? undefined : { ports, all: false };
}
