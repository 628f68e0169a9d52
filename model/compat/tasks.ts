// Compatibility: stored data up to 0.1.

import { type Instant, nanosPerMs } from "../../base/clock.ts";
import { isIpAddress } from "../../base/ip/address.ts";
import { times } from "../../base/limit.ts";
import type { TaskSpec } from "../service/spec.ts";
import type { Task } from "../task/task.ts";

/**
 * Returns the task's `startAfter`. Older versions could store NaN, which JSON turns into null. Such a task is due
 * immediately.
 */
export function getStartAfter({ startAfter }: Task): Instant | undefined {
  return startAfter === undefined || Number.isFinite(startAfter) ? startAfter : 0;
}

/**
 * Returns the message if it is a quarantine reason. The text "is set aside: " must not change. Older versions store
 * that text. After a downgrade, they also search for that text in order to clear the message.
 */
export function getQuarantineReason(text: string | undefined): string | undefined {
  return typeof text === "string" && /^(node|service) .* is set aside: /.test(text) ? text : undefined;
}

/**
 * Omits nameservers that are not IP addresses. Older versions stored such values, and a single invalid value makes Go
 * clients reject the whole list.
 */
export function convertTaskSpec(spec: TaskSpec): TaskSpec {
  const { DNSConfig } = spec.ContainerSpec;
  if (DNSConfig?.Nameservers === undefined || DNSConfig.Nameservers.every(isIpAddress)) return spec;
  const Nameservers = DNSConfig.Nameservers.filter(isIpAddress);
  return { ...spec, ContainerSpec: { ...spec.ContainerSpec, DNSConfig: { ...DNSConfig, Nameservers } } };
}

/**
 * Returns the time at which a stopping task is assumed to be unkillable. Workers report a failed kill, but older
 * versions did not. Without a report, the kill is assumed to have failed one day after the stop grace period ends.
 */
export function getPresumedKillFailureTime(task: Task): Instant {
  const { StopGracePeriod = times.stopGraceMs * nanosPerMs } = task.spec.ContainerSpec;
  return (task.stoppingSince ?? 0) + StopGracePeriod / nanosPerMs + times.orphanMs;
}
