import type { Instant } from "../../../base/clock.ts";
import { type ConfiguredService, getMode, type Service } from "../../service/service.ts";
import type { ServiceSpec } from "../../service/spec.ts";
import { invalid } from "../../shared/error.ts";
import { getLabel, listLabelsOf } from "../table/read.ts";

/** Service label that sets the autoscaler's replica range, such as `2..10`. */
const autoscaleLabel = "skein.autoscale";
const autoscaleLabels = listLabelsOf(autoscaleLabel);

/** A service's autoscaling settings. */
export interface Autoscale {
  readonly min: number;
  readonly max: number;
  /**
   * The target CPU usage per task, as a fraction. The fraction is relative to the task's CPU
   * reservation, its CPU limit, or one core.
   */
  readonly cpu: number;
  /** How long the load must stay low before the service is scaled down. */
  readonly settleMs: number;
}

/** Records how the replica count of an autoscaled service was set. Stored with the service. */
export interface ScaleState {
  /**
   * The replica count that the user last requested. Requesting the same count again, for example by redeploying the
   * same compose file, has no effect.
   */
  readonly asked: number;
  /** The count in the compose file, if a user has requested another count since the last deploy. */
  readonly inFile?: number;
  /** The time and reason of the autoscaler's last change. */
  readonly chosen?: { readonly at: Instant; readonly reason: string };
}

/** Returns undefined if the service is not autoscaled. */
export function parseAutoscale({ Labels }: Pick<ServiceSpec, "Labels">): Autoscale | undefined {
  const range = getLabel(Labels, autoscaleLabel);
  return (
    range && {
      ...range,
      cpu: getLabel(Labels, "skein.autoscale.cpu"),
      settleMs: getLabel(Labels, "skein.autoscale.settle"),
    }
  );
}

/** Throws INVALID with the name of the offending label. */
export function validateAutoscale(spec: Pick<ServiceSpec, "Labels" | "Mode">): void {
  const [label, value] = Object.entries(spec.Labels).find(([name]) => autoscaleLabels.includes(name)) ?? [];
  if (label === undefined) return;
  if (getMode(spec.Mode).kind !== "replicated") {
    throw invalid(`label ${label}: only replicated services can be autoscaled; remove the label`);
  }
  if (!(autoscaleLabel in spec.Labels))
    throw invalid(`label ${label}=${value} requires the label ${autoscaleLabel}, such as 2..10`);
}

/**
 * Returns the requested spec with the replica count that takes effect. `service` is the service being updated. An
 * autoscaled service keeps its current count if the request omits the count, or if the requested count equals either
 * the current count or the previously requested count. For a deploy, that is the count in the previous file,
 * unless the service was scaled to zero, from where the autoscaler never raises it.
 */
export function applyRequestedReplicas(
  spec: ServiceSpec,
  service?: Service,
  isDeploy = false,
): Pick<ConfiguredService, "spec" | "scale"> {
  const range = parseAutoscale(spec);
  const mode = getMode(spec.Mode);
  if (mode.kind !== "replicated") return { spec };
  if (range === undefined) return { spec: withReplicas(spec, mode.replicas) };
  const before = service === undefined ? undefined : getMode(service.spec.Mode);
  const currentReplicas = before?.kind === "replicated" ? before.replicas : undefined;
  // Ignore `scale` if autoscaling is off, because the value may be left over from an earlier period of autoscaling.
  const scale = service !== undefined && parseAutoscale(service.spec) !== undefined ? service.scale : undefined;
  const requestedReplicas = spec.Mode.Replicated?.Replicas;
  const inFile = scale?.inFile ?? scale?.asked;
  const previousReplicas = isDeploy && currentReplicas !== 0 ? inFile : scale?.asked;
  const keepsCurrentReplicas =
    currentReplicas !== undefined &&
    (requestedReplicas === undefined ||
      requestedReplicas === previousReplicas ||
      requestedReplicas === currentReplicas);
  return {
    spec: withReplicas(spec, clampUnlessZero(keepsCurrentReplicas ? currentReplicas : mode.replicas, range)),
    scale:
      keepsCurrentReplicas && scale !== undefined
        ? scale
        : { asked: mode.replicas, ...(!isDeploy && inFile !== undefined && { inFile }) },
  };
}

/**
 * Returns the spec to use for a rollback. An autoscaled service keeps its current replica count, because a rollback
 * does not undo scaling.
 */
export function keepCurrentReplicas(spec: ServiceSpec, service: Service): ServiceSpec {
  const range = parseAutoscale(spec);
  const currentMode = getMode(service.spec.Mode);
  return range === undefined || currentMode.kind !== "replicated"
    ? spec
    : withReplicas(spec, clampUnlessZero(currentMode.replicas, range));
}

export function withReplicas(spec: ServiceSpec, replicas: number): ServiceSpec {
  return { ...spec, Mode: { ...spec.Mode, Replicated: { Replicas: replicas } } };
}

/**
 * A replica count of 0 is allowed even though it is outside the autoscaling range. This lets a user scale a service to
 * zero for a migration.
 */
function clampUnlessZero(replicas: number, range: Autoscale): number {
  return replicas === 0 ? 0 : clamp(replicas, range);
}

export function clamp(replicas: number, { min, max }: Pick<Autoscale, "min" | "max">): number {
  return Math.min(Math.max(replicas, min), max);
}
