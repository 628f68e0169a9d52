import type { Instant } from "../../base/clock.ts";
import type { Service, SharedSpec } from "../service/service.ts";
import type { ServiceSpec } from "../service/spec.ts";
import { switchLabel } from "./takeover.ts";

/** Service label: `true` stops the tasks but keeps the spec, including the replica count. */
export const stoppedLabel = "skein.stopped";

export function isStopped({ Labels }: Pick<ServiceSpec, "Labels">): boolean {
  return Labels[stoppedLabel] === "true";
}

/** Returns the spec with the `skein.stopped` label set or removed. */
export function withStoppedLabel(spec: ServiceSpec, stopped: boolean): ServiceSpec {
  const { [stoppedLabel]: _, ...otherLabels } = spec.Labels;
  return { ...spec, Labels: stopped ? { ...otherLabels, [stoppedLabel]: "true" } : otherLabels };
}

/**
 * Returns the target of a rollback without the label if the service is running, because a rollback must not cause an
 * outage. A temporary spec of `skein takeover` is not meant to run, and stays unchanged.
 */
export function keepRunning(target: ServiceSpec, current: SharedSpec): ServiceSpec {
  const wouldStop = isStopped(target) && !isStopped(current) && target.Labels[switchLabel] === undefined;
  return wouldStop ? withStoppedLabel(target, false) : target;
}

/** Returns the new `startedAt` field if this spec change starts a stopped service. */
export function getStartedAt(before: SharedSpec, after: SharedSpec, now: Instant): { readonly startedAt?: Instant } {
  return isStopped(before) && !isStopped(after) ? { startedAt: now } : {};
}

/** `spec` means that the label was part of a submitted spec. */
export type StopCause = "stack" | "service" | "spec";

/** Returns the command that stopped the service, or undefined if the service is not stopped. */
export function getStopCause({ spec, lastStop, startedAt = 0 }: Service): StopCause | undefined {
  if (!isStopped(spec)) return undefined;
  // Every kind of start changes `startedAt`, and thereby invalidates the record.
  return lastStop?.startedAt === startedAt ? lastStop.by : "spec";
}
