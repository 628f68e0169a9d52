import type { MonotonicTime } from "../base/clock.ts";
import type { TaskItem } from "../model/task/assignment.ts";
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
}

const probeDelayMs = { first: 250, max: 5_000 } as const;

/** Probes become less frequent the longer the application takes to start. */
export function getProbeTime(startedAt: MonotonicTime, last: HealthProbe | undefined): MonotonicTime {
  const at = last?.at ?? startedAt;
  return at + Math.min(probeDelayMs.first + Math.max(0, at - startedAt) / 8, probeDelayMs.max);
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
