import { type Instant, nanosPerMs } from "../../../base/clock.ts";
import { getMaximum, getMinimum } from "../../../base/collections.ts";
import { getMonitorMs } from "../../../model/service/monitor-period.ts";
import { type ConfiguredService, isJob } from "../../../model/service/service.ts";
import { isAvailable, type Task } from "../../../model/task/task.ts";
import { getOwnUpdateConfig } from "../reconcile/update-config.ts";
import type { Replica } from "./replicas.ts";

/** A shorter wait needs no explanation. */
const quietMs = 1_000;

/** Describes a normal wait of a rollout. A replica with an error or a slow pull shows that instead. */
export function describeWait(
  service: ConfiguredService,
  { replicas, desired }: { readonly replicas: readonly Replica[]; readonly desired: number },
  now: Instant,
): string | undefined {
  if (isJob(service.spec) || service.updateStatus?.hold !== undefined || replicas.length === 0) return undefined;
  const unfinished = replicas.find(({ status }) => !status.IsDone);
  if (unfinished !== undefined) {
    const { status, newest } = unfinished;
    const isExplained = (status.Error ?? status.PullProgress) !== undefined;
    return isExplained || now < newest.status.timestamp + quietMs ? undefined : describeStart(status.Name, newest);
  }
  const times = replicas.map(({ newest }) => newest.status.runningAt ?? newest.status.timestamp);
  const sinceLastMs = now - getMaximum(times);
  if (sinceLastMs < quietMs) return undefined;
  const config = getOwnUpdateConfig(service);
  const [monitorMs, delayMs] = [getMonitorMs(config), (config?.Delay ?? 0) / nanosPerMs];
  const unconfirmed = replicas.find(({ newest }) => newest.status.isMonitored === true && isAvailable(newest));
  if (unconfirmed !== undefined && unconfirmed.status.Error === undefined && sinceLastMs >= monitorMs + quietMs)
    return `the node of ${unconfirmed.status.Name} to confirm that the task is still running and healthy`;
  if (replicas.length >= desired)
    return sinceLastMs < monitorMs ? `the new tasks to keep running for ${monitorMs / 1_000}s` : undefined;
  if (sinceLastMs < delayMs) return `the update delay of ${service.spec.Name} (${delayMs / 1_000}s)`;
  const keepsReplica = service.updateStatus?.state === "updating" && replicas.length === desired - 1;
  return keepsReplica && now < getMinimum(times) + monitorMs
    ? `a new task of ${service.spec.Name} to run for ${monitorMs / 1_000}s before its last old task is replaced`
    : undefined;
}

function describeStart(name: string, { status, spec, startAfterTask }: Task): string | undefined {
  if (status.state === "ready" && startAfterTask !== undefined) return `the old task of ${name} to stop`;
  if (status.state !== "starting") return undefined;
  // Only the node can tell whether the image has a health check.
  const hasHealthCheck = (spec.ContainerSpec.Healthcheck?.Test?.[0] ?? "NONE") !== "NONE";
  return `${name} to ${hasHealthCheck ? "pass its health check" : "start and open its ports, or pass its image's health check"}`;
}
