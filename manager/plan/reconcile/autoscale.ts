import type { Instant } from "../../../base/clock.ts";
import { clamp } from "../../../model/labels/autoscale.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { getMode, type Service } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";

/** The running tasks of a service and how much they use. */
export interface Load {
  readonly running: number;
  /** How many of the running tasks were asked for their use: in a large service not all are. */
  readonly asked: number;
  /** The processor cores that each task uses, of those that could be measured. */
  readonly cores: readonly number[];
}

export interface Rescale {
  readonly replicas: number;
  readonly reason: string;
}

/** The use may differ from what is wanted by this share before the service is scaled: the use never stands still. */
const tolerance = 0.1;
/** A service at most doubles in one step, or gets this many more replicas if that is more: some begin small. */
const stepMin = 4;

/**
 * Computes how many replicas a service needs, as the horizontal pod autoscaler of Kubernetes does: enough for each to
 * use its share. The service grows at the next look. It shrinks only if fewer were enough during all the time that its
 * labels ask for. Each service has its own Autoscaler.
 */
export class Autoscaler {
  #needs: { readonly at: Instant; readonly replicas: number }[] = [];

  /** Undefined if the number of replicas stays as it is. */
  look({ spec }: Pick<Service, "spec">, load: Load, now: Instant): Rescale | undefined {
    const wish = getServiceSettings(spec).autoscale;
    const mode = getMode(spec.Mode);
    if (wish === undefined || mode.kind !== "replicated" || load.cores.length === 0) return undefined;
    const { replicas } = mode;
    if (replicas === 0) return undefined; // The user wants none: the load is from before its last tasks ended.
    // What was needed before the first look is unknown, for example after a change of leader: the present number counts
    // as needed.
    if (this.#needs.length === 0) this.#needs.push({ at: now, replicas });
    const cores = coresOf(spec);
    const mean = load.cores.reduce((sum, one) => sum + one, 0) / load.cores.length;
    const latest = clamp(needOf(replicas, load, cores * wish.cpu), wish);
    // An earlier need that is no greater than the latest can never count again. To drop it keeps the list short.
    this.#needs = this.#needs.filter((need) => need.at > now - wish.settleMs && need.replicas > latest);
    this.#needs.push({ at: now, replicas: latest });
    const most = this.#needs[0]?.replicas ?? latest;
    const next = latest > replicas ? latest : Math.min(replicas, most);
    if (next === replicas) return undefined;
    const [used, wanted] = [mean / cores, wish.cpu].map((share) => `${Math.round(share * 100)} %`);
    return { replicas: next, reason: `tasks use ${used} of ${nameOf(cores)} each, ${wanted} is wanted` };
  }
}

/**
 * `each` is the number of cores that a task should use. Tasks that could not be measured or do not run yet are no
 * reason to scale up or down.
 */
function needOf(replicas: number, { running, asked, cores }: Load, each: number): number {
  const used = cores.reduce((sum, one) => sum + one, 0) / each;
  const least = (used * running) / asked;
  if (least > replicas * (1 + tolerance)) return Math.min(whole(least), Math.max(replicas * 2, replicas + stepMin));
  const most = ((used + asked - cores.length) * running) / asked + Math.max(0, replicas - running);
  return most < replicas * (1 - tolerance) ? whole(most) : replicas;
}

/** Rounds up, but ignores the tiny errors of floating-point arithmetic. */
function whole(replicas: number): number {
  return Math.ceil(replicas - 1e-6);
}

/** The cores that a task may expect to have for itself: what it reserves, or its limit, or one. */
function coresOf({ TaskTemplate: { Resources } }: ServiceSpec): number {
  return (Resources?.Reservations?.NanoCPUs || Resources?.Limits?.NanoCPUs || 1e9) / 1e9;
}

function nameOf(cores: number): string {
  return cores === 1 ? "one core" : `${cores} cores`;
}
