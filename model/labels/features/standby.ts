import type { Labels } from "../../cluster/meta.ts";
import type { ServiceSpec } from "../../service/spec.ts";
import { invalid } from "../../shared/error.ts";
import { getLabel } from "../table/read.ts";
import { serviceLabels } from "../table/service.ts";
import { volumeAffinityLabel } from "../volume-affinity.ts";

export const standbyLabels = {
  /** The interval between refreshes of the standby copy, or `off`. */
  every: "skein.standby",
  mode: "skein.standby.mode",
  maxPause: "skein.standby.max-pause",
  maxAge: "skein.standby.max-age",
} as const;

export interface StandbyPolicy {
  readonly intervalMs: number;
  /** A `live` refresh never pauses the task, so its files may be from different moments. */
  readonly mode: "pause" | "live";
  readonly maxPauseMs: number;
  /** An older copy causes an alert. */
  readonly maxAgeMs: number;
}

export const longestPauseMs = serviceLabels[standbyLabels.maxPause].type.maxMs;

/** Returns undefined if the service has no standby copies. */
export function getStandbyPolicy({ Labels }: { readonly Labels: Labels }): StandbyPolicy | undefined {
  const intervalMs = getLabel(Labels, standbyLabels.every);
  if (intervalMs === "off") return undefined;
  const maxAgeMs = getLabel(Labels, standbyLabels.maxAge);
  return {
    intervalMs,
    mode: getLabel(Labels, standbyLabels.mode),
    maxPauseMs: getLabel(Labels, standbyLabels.maxPause),
    maxAgeMs: standbyLabels.maxAge in Labels ? maxAgeMs : Math.max(maxAgeMs, 3 * intervalMs),
  };
}

/** Throws INVALID if the standby labels conflict, or if the service's volumes could never be used on another node. */
export function validateStandby({ Labels, Mode }: ServiceSpec): void {
  const { every, mode, maxPause, maxAge } = standbyLabels;
  if (Labels[every] === "off") return;
  const policy = getStandbyPolicy({ Labels });
  if (policy === undefined) {
    const setting = [mode, maxPause, maxAge].find((label) => label in Labels);
    if (setting !== undefined) throw invalid(`label ${setting} requires the label ${every}, such as ${every}=1m`);
    return;
  }
  if (Labels[mode] === "live" && maxPause in Labels)
    throw invalid(`label ${maxPause} applies only to the pause mode: remove it, or remove ${mode}`);
  if (policy.maxAgeMs < 2 * policy.intervalMs)
    throw invalid(`label ${maxAge}: "${Labels[maxAge]}" is not a duration of at least twice the interval in ${every}`);
  if ((Mode.Global ?? Mode.GlobalJob ?? Mode.ReplicatedJob) !== undefined)
    throw invalid(`label ${every}: only supported for replicated services; remove the label`);
  if (Labels[volumeAffinityLabel] === "off")
    throw invalid(`label ${every} cannot be combined with ${volumeAffinityLabel}=off`);
}
