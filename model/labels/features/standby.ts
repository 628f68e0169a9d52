import { parseDurationMs } from "../../../base/duration.ts";
import { invalid } from "../../../base/error.ts";
import type { Labels } from "../../cluster/meta.ts";
import type { ServiceSpec } from "../../service/spec.ts";
import type { LabelGroup } from "../registry.ts";
import { volumeAffinityLabel } from "../volume-affinity.ts";

const standbyLabels = {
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

const intervalLimitsMs = { min: 10_000, max: 24 * 3_600_000 } as const;
export const pauseLimitsMs = { min: 1_000, default: 5_000, max: 600_000 } as const;

/** Returns undefined if the service has no standby copies. */
export function getStandbyPolicy({ Labels }: { readonly Labels: Labels }): StandbyPolicy | undefined {
  const intervalMs = parseDurationMs(Labels[standbyLabels.every]);
  if (intervalMs === undefined) return undefined;
  return {
    intervalMs,
    mode: Labels[standbyLabels.mode] === "live" ? "live" : "pause",
    maxPauseMs: parseDurationMs(Labels[standbyLabels.maxPause]) ?? pauseLimitsMs.default,
    maxAgeMs: parseDurationMs(Labels[standbyLabels.maxAge]) ?? Math.max(600_000, 3 * intervalMs),
  };
}

/** Throws INVALID if a standby label is invalid, or if the service's volumes could never be used on another node. */
function validateStandby({ Labels, Mode }: ServiceSpec): void {
  const { every, mode, maxPause, maxAge } = standbyLabels;
  if (Labels[every] === "off") return;
  if (Labels[every] === undefined) {
    const setting = [mode, maxPause, maxAge].find((label) => label in Labels);
    if (setting !== undefined) throw invalid(`label ${setting} requires the label ${every}, such as ${every}=1m`);
    return;
  }
  requireDuration(Labels, every, intervalLimitsMs, '"off" or an interval from 10s to 24h, such as 1m');
  if (mode in Labels && Labels[mode] !== "pause" && Labels[mode] !== "live")
    throw invalid(`label ${mode}: "${Labels[mode]}" is not "pause" or "live"`);
  if (Labels[mode] === "live" && maxPause in Labels)
    throw invalid(`label ${maxPause} applies only to the pause mode: remove it, or remove ${mode}`);
  requireDuration(Labels, maxPause, pauseLimitsMs, "a duration from 1s to 10m, such as 5s");
  const ageLimitsMs = { min: 2 * (parseDurationMs(Labels[every]) ?? 0), max: Number.POSITIVE_INFINITY };
  requireDuration(Labels, maxAge, ageLimitsMs, `a duration of at least twice the interval in ${every}`);
  if ((Mode.Global ?? Mode.GlobalJob ?? Mode.ReplicatedJob) !== undefined)
    throw invalid(`label ${every}: only supported for replicated services; remove the label`);
  if (Labels[volumeAffinityLabel] === "off")
    throw invalid(`label ${every} cannot be combined with ${volumeAffinityLabel}=off`);
}

function requireDuration(
  labels: Labels,
  label: string,
  { min, max }: { readonly min: number; readonly max: number },
  expected: string,
): void {
  const ms = parseDurationMs(labels[label]);
  if (label in labels && (ms === undefined || ms < min || ms > max))
    throw invalid(`label ${label}: "${labels[label]}" is not ${expected}`);
}

export const labelGroup: LabelGroup = { names: Object.values(standbyLabels), validate: validateStandby };
