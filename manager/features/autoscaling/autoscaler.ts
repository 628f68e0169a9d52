import type { Instant } from "../../../base/clock.ts";
import { clamp } from "../../../model/labels/features/autoscaling.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { type ConfiguredService, getMode } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";

/** A service's running tasks and their CPU usage. */
export interface Load {
  readonly running: number;
  /** The number of running tasks that were sampled. In a large service, only a subset of the tasks is sampled. */
  readonly sampled: number;
  /** The CPU usage in cores of each task that could be measured. */
  readonly cores: readonly number[];
}

export interface ScalingDecision {
  readonly replicas: number;
  readonly reason: string;
}

/**
 * The fraction by which usage may deviate from the target before the service is scaled. This tolerance is needed
 * because usage always fluctuates.
 */
const usageTolerance = 0.1;
/**
 * One scaling step may double the replica count or add this many replicas, whichever is more. This lets small services
 * grow quickly.
 */
const minScaleUpStep = 4;

/**
 * Computes the replica count at which each task reaches its target CPU usage, like the Kubernetes Horizontal Pod
 * Autoscaler. Scaling up is immediate. Scaling down happens only if fewer replicas would have been enough during the
 * whole stabilization window. A service label sets the length of that window. Each service has its own Autoscaler.
 */
export class Autoscaler {
  #recentRecommendations: { readonly at: Instant; readonly replicas: number }[] = [];

  /** Returns undefined if the replica count should not change. */
  evaluate({ spec }: Pick<ConfiguredService, "spec">, load: Load, now: Instant): ScalingDecision | undefined {
    const settings = getServiceSettings(spec).autoscale;
    const mode = getMode(spec.Mode);
    if (settings === undefined || mode.kind !== "replicated" || load.cores.length === 0) return undefined;
    const { replicas } = mode;
    if (replicas === 0) return undefined; // The user scaled the service to zero. Ignore the load, because it was measured before the last tasks stopped.
    // The load before the first measurement is unknown, for example after a leader change. Assume that the current
    // replica count was needed until now.
    if (this.#recentRecommendations.length === 0) this.#recentRecommendations.push({ at: now, replicas });
    const cores = getCores(spec);
    const averageCores = load.cores.reduce((sum, usage) => sum + usage, 0) / load.cores.length;
    const latestReplicas = clamp(computeNeededReplicas(replicas, load, cores * settings.cpu), settings);
    // Drop earlier recommendations that are less than or equal to the latest recommendation. They can never be the
    // maximum again, and dropping them keeps the list short.
    this.#recentRecommendations = this.#recentRecommendations.filter(
      (need) => need.at > now - settings.settleMs && need.replicas > latestReplicas,
    );
    this.#recentRecommendations.push({ at: now, replicas: latestReplicas });
    const peakReplicas = this.#recentRecommendations[0]?.replicas ?? latestReplicas;
    const next = latestReplicas > replicas ? latestReplicas : Math.min(replicas, peakReplicas);
    if (next === replicas) return undefined;
    const [used, target] = [averageCores / cores, settings.cpu].map((share) => `${Math.round(share * 100)}%`);
    return {
      replicas: next,
      reason: `average CPU usage per task is ${used} of ${formatCores(cores)} (target: ${target})`,
    };
  }
}

/**
 * `targetCores` is the target usage per task. Tasks that could not be measured or are not running yet never cause
 * scaling.
 */
function computeNeededReplicas(replicas: number, { running, sampled, cores }: Load, targetCores: number): number {
  const used = cores.reduce((sum, usage) => sum + usage, 0) / targetCores;
  const minNeededReplicas = (used * running) / sampled;
  if (minNeededReplicas > replicas * (1 + usageTolerance))
    return Math.min(roundUp(minNeededReplicas), Math.max(replicas * 2, replicas + minScaleUpStep));
  const peakReplicas = ((used + sampled - cores.length) * running) / sampled + Math.max(0, replicas - running);
  return peakReplicas < replicas * (1 - usageTolerance) ? roundUp(peakReplicas) : replicas;
}

/** Rounds up, ignoring floating-point error. */
function roundUp(replicas: number): number {
  return Math.ceil(replicas - 1e-6);
}

/**
 * Returns the number of cores that corresponds to 100% usage. This is the task's CPU reservation if set, otherwise its
 * CPU limit, and otherwise one core.
 */
function getCores({ TaskTemplate: { Resources } }: ServiceSpec): number {
  return (Resources?.Reservations?.NanoCPUs || Resources?.Limits?.NanoCPUs || 1e9) / 1e9;
}

function formatCores(cores: number): string {
  return cores === 1 ? "1 core" : `${cores} cores`;
}
