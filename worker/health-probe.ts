import { type MonotonicTime, never } from "../base/clock.ts";
import { times } from "../model/shared/limit.ts";
import type { TaskItem } from "../model/task/assignment.ts";
import { type CheckResult, healthRecheckFailure, repeatedRecheckFailure } from "../model/task/checks.ts";
import type { AwaitedPorts } from "./awaited-ports.ts";
import type { ContainerStatus } from "./container.ts";
import type { LocalReport } from "./local-restart.ts";

/*
 * The engine runs the first health check only after a full interval, which is 30 seconds by default. The worker runs the
 * same check earlier, so that a start takes as long as the application needs.
 */

/** The worker's last run of a container's health check. */
export interface HealthProbe {
  readonly at: MonotonicTime;
  readonly hasPassed: boolean;
  /** Absent unless a check has failed since the task became running. */
  readonly failures?: RecheckFailures;
}

interface RecheckFailures {
  readonly count: number;
  /** The first pass after the last failure. */
  readonly recoveredAt?: MonotonicTime;
  /** Whether the check has failed again after a recovery. */
  readonly isFlapping: boolean;
}

/** Returns the task's `healthProbe` after a check. */
export function recordProbe(
  { healthProbe, runningAt }: ProbedTask,
  at: MonotonicTime,
  hasPassed: boolean,
): HealthProbe {
  const last = healthProbe?.failures;
  if (runningAt === undefined) return { at, hasPassed };
  if (hasPassed) return { at, hasPassed, ...(last && { failures: { recoveredAt: at, ...last } }) };
  const isFlapping = last !== undefined && (last.isFlapping || last.recoveredAt !== undefined);
  return { at, hasPassed, failures: { count: (last?.count ?? 0) + 1, isFlapping } };
}

/**
 * Returns the `healthProbe` of an unconfirmed task after a restart of skeind. The saved report lacks the failures from
 * which the check has recovered, so the task must pass for as long as after a failure.
 */
export function restoreProbe(report: LocalReport, at: MonotonicTime): HealthProbe {
  const output = report.checks?.ready?.output;
  const count =
    output === repeatedRecheckFailure.output ? repeatedFailures : output === healthRecheckFailure.output ? 1 : 0;
  const hasPassed = count === 0;
  return { at, hasPassed, failures: { count, isFlapping: !hasPassed, ...(hasPassed && { recoveredAt: at }) } };
}

const probeDelayMs = { first: 250, max: 5_000 } as const;

/** Probes become less frequent the longer the application takes to start. */
export function getProbeTime(startedAt: MonotonicTime, last: HealthProbe | undefined): MonotonicTime {
  const at = last?.at ?? startedAt;
  return at + Math.min(probeDelayMs.first + Math.max(0, at - startedAt) / 8, probeDelayMs.max);
}

const recheckMs = 2_000;
const repeatedFailures = 3;
/** How long a check must pass after a failure. A check that flaps can pass for longer than the default monitor period. */
const recoveryMs = 15_000;

interface ProbedTask {
  readonly item?: Pick<TaskItem, "monitorMs"> | undefined;
  readonly container?: Pick<ContainerStatus, "health"> | undefined;
  readonly healthProbe?: HealthProbe;
  readonly runningAt?: MonotonicTime;
}

/**
 * One early pass proves little, so a running task is checked again during its monitor period, then less and less often
 * until the engine's own check has passed, and for as long as it fails. The engine would report the failure only after
 * all retries.
 */
export function getRecheckTime(task: ProbedTask): MonotonicTime {
  const { item, container, healthProbe, runningAt } = task;
  if (runningAt === undefined || container === undefined || container.health === "none") return never;
  const lastAt = Math.max(runningAt, healthProbe?.at ?? runningAt);
  if (getRecheckFailure(task) !== undefined) return lastAt + recheckMs;
  const monitorMs = item?.monitorMs ?? times.updateMonitorMs;
  const at = lastAt + Math.max(recheckMs, Math.min(lastAt - runningAt, monitorMs / 10));
  const endAt = Math.max(runningAt + monitorMs, getRecoveryEnd(task));
  // The confirmation at the end of the period needs a recent result.
  if (lastAt + recheckMs <= endAt) return Math.min(at, endAt);
  return container.health === "starting" ? lastAt + Math.max(recheckMs, (lastAt - runningAt) / 2) : never;
}

/**
 * A failed recheck counts as a failed `ready` check, so that an update waits, and then fails. A flapping check counts as
 * failed between its failures too, because each pass would restart the update's deadline.
 */
export function getRecheckFailure(task: ProbedTask): CheckResult | undefined {
  const { at = 0, failures } = task.healthProbe ?? {};
  if (failures === undefined) return undefined;
  const hasRecovered = failures.isFlapping ? at >= getRecoveryEnd(task) : failures.recoveredAt !== undefined;
  if (hasRecovered) return undefined;
  return failures.count < repeatedFailures ? healthRecheckFailure : repeatedRecheckFailure;
}

function getRecoveryEnd({ healthProbe }: ProbedTask): MonotonicTime {
  if (healthProbe?.failures === undefined) return 0;
  const { recoveredAt = never } = healthProbe.failures;
  return recoveredAt + recoveryMs;
}

/** Returns the time at which the worker may confirm that a running task has passed the monitor period of its update. */
export function getMonitorEnd(task: ProbedTask): MonotonicTime {
  if (task.runningAt === undefined || getRecheckFailure(task) !== undefined) return never;
  return Math.max(task.runningAt + (task.item?.monitorMs ?? 0), getRecoveryEnd(task));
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
