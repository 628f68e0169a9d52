import type { Instant } from "../base/clock.ts";
import { parseDurationMs } from "../base/duration.ts";
import { invalid } from "../base/error.ts";
import { limits } from "../base/limit.ts";
import type { Labels } from "./meta.ts";
import { modeOf, type Service } from "./service.ts";
import type { ServiceSpec } from "./service-spec.ts";

/** Label on a service: the range in which managers choose the number of replicas, such as `2..10`. */
const autoscaleLabel = "skein.autoscale";
const cpuLabel = "skein.autoscale.cpu";
const settleLabel = "skein.autoscale.settle";
export const autoscaleLabels: readonly string[] = [autoscaleLabel, cpuLabel, settleLabel];

/** How managers scale a service. */
export interface Autoscale {
  readonly min: number;
  readonly max: number;
  /**
   * The target for a task's processor time, as a share of its CPU reservation, its limit, or one core; 0.8 by default.
   */
  readonly cpu: number;
  /** How long fewer replicas must have been enough before any is removed. */
  readonly settleMs: number;
}

/** How an autoscaled service got its number of replicas. Part of the service's row. */
export interface Scale {
  /**
   * The number that the user asked for last. Asking for it again, for example with the same compose file, changes
   * nothing.
   */
  readonly asked: number;
  /** When and why managers chose another number. */
  readonly chosen?: { readonly at: Instant; readonly reason: string };
}

/** Undefined for services without autoscaling. */
export function autoscaleOf({ Labels }: Pick<ServiceSpec, "Labels">): Autoscale | undefined {
  const range = rangeOf(Labels);
  if (range === undefined) return undefined;
  const cpu = Number((Labels[cpuLabel] ?? "80%").replace("%", "")) / 100;
  return { ...range, cpu, settleMs: parseDurationMs(Labels[settleLabel]) ?? 300_000 };
}

/** Throws INVALID, naming the label. */
export function validateAutoscale(spec: Pick<ServiceSpec, "Labels" | "Mode">): void {
  const [label, value] = Object.entries(spec.Labels).find(([name]) => autoscaleLabels.includes(name)) ?? [];
  if (label === undefined) return;
  if (modeOf(spec.Mode).kind !== "replicated") {
    throw invalid(`label ${label}: only replicated services can be scaled; take the label away`);
  }
  const { [autoscaleLabel]: range, [cpuLabel]: cpu = "80%", [settleLabel]: settle = "5m" } = spec.Labels;
  if (range === undefined)
    throw invalid(`label ${label}=${value} has no meaning without ${autoscaleLabel}, such as 2..10`);
  if (rangeOf(spec.Labels) === undefined) {
    throw invalid(
      `label ${autoscaleLabel}: "${range}" is not a range of replicas from 1 to ${limits.serviceTasksMax}, such as 2..10`,
    );
  }
  if (!/^[1-9]\d{0,3}%$/.test(cpu)) throw invalid(`label ${cpuLabel}: "${cpu}" is not a share such as 80%`);
  if (parseDurationMs(settle) === undefined)
    throw invalid(`label ${settleLabel}: "${settle}" is not a duration such as 5m`);
}

/**
 * The spec that a user asked for, with the number of replicas that applies. For an autoscaled service, a number only
 * counts if it differs from the one asked for last and from the current one; a missing number changes nothing.
 * `service` is the service to change.
 */
export function scaledAsAsked(spec: ServiceSpec, service?: Service): Pick<Service, "spec" | "scale"> {
  const range = autoscaleOf(spec);
  const mode = modeOf(spec.Mode);
  if (mode.kind !== "replicated") return { spec };
  if (range === undefined) return { spec: withReplicas(spec, mode.replicas) };
  const before = service === undefined ? undefined : modeOf(service.spec.Mode);
  const current = before?.kind === "replicated" ? before.replicas : undefined;
  // The row may still have a `scale` from a time when the service was autoscaled.
  const scale = service !== undefined && autoscaleOf(service.spec) !== undefined ? service.scale : undefined;
  const said = spec.Mode.Replicated?.Replicas;
  const isNoWish = current !== undefined && (said === undefined || said === scale?.asked || said === current);
  return {
    spec: withReplicas(spec, allowed(isNoWish ? current : mode.replicas, range)),
    scale: isNoWish && scale !== undefined ? scale : { asked: mode.replicas },
  };
}

/**
 * An earlier spec to which the service returns. An autoscaled service keeps its number of replicas, because that is not
 * part of what is undone.
 */
export function scaledAsNow(spec: ServiceSpec, service: Service): ServiceSpec {
  const range = autoscaleOf(spec);
  const now = modeOf(service.spec.Mode);
  return range === undefined || now.kind !== "replicated" ? spec : withReplicas(spec, allowed(now.replicas, range));
}

export function withReplicas(spec: ServiceSpec, replicas: number): ServiceSpec {
  return { ...spec, Mode: { ...spec.Mode, Replicated: { Replicas: replicas } } };
}

/**
 * 0 stays 0 whatever the range, until a user asks for another number: whoever makes room for a migration wants nothing
 * to run.
 */
function allowed(replicas: number, range: Autoscale): number {
  return replicas === 0 ? 0 : clamp(replicas, range);
}

export function clamp(replicas: number, { min, max }: Pick<Autoscale, "min" | "max">): number {
  return Math.min(Math.max(replicas, min), max);
}

function rangeOf(labels: Labels): Pick<Autoscale, "min" | "max"> | undefined {
  const [, first, last] = /^([1-9]\d*)\.\.([1-9]\d*)$/.exec(labels[autoscaleLabel] ?? "") ?? [];
  const [min, max] = [Number(first), Number(last)];
  return min <= max && max <= limits.serviceTasksMax ? { min, max } : undefined;
}
