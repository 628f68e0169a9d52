import { type Affinity, affinityOf } from "./affinity.ts";
import { type Autoscale, autoscaleOf } from "./autoscale.ts";
import { isAllNeeded, minAvailableOf } from "./min-available.ts";
import { isRelayed } from "./publish-ipv6.ts";
import { publishOnOf } from "./publish-on.ts";
import { type Schedule, scheduleOf } from "./schedule.ts";
import { type BackOff, backOffOf, type OnLost, onLostOf, rebalanceLabel } from "./service-label.ts";
import type { ServiceSpec } from "./service-spec.ts";
import { isStopped } from "./service-stop.ts";
import { isSticky } from "./sticky.ts";
import { keepsVolumes } from "./volume-affinity.ts";

/**
 * Returns the settings in a service's labels. Specs are immutable, so each label is parsed lazily and cached per spec.
 * Reading a setting throws INVALID if its stored label is invalid.
 */
export function settingsOf(spec: ServiceSpec): ServiceSettings {
  const known = settings.get(spec);
  if (known !== undefined) return known;
  const made = new ServiceSettings(spec);
  settings.set(spec, made);
  return made;
}

const settings = new WeakMap<ServiceSpec, ServiceSettings>();

class ServiceSettings {
  readonly #spec: ServiceSpec;

  constructor(spec: ServiceSpec) {
    this.#spec = spec;
  }

  get affinity(): Affinity | undefined {
    return this.#keep("affinity", affinityOf(this.#spec.Labels));
  }
  get autoscale(): Autoscale | undefined {
    return this.#keep("autoscale", autoscaleOf(this.#spec));
  }
  get backOff(): BackOff {
    return this.#keep("backOff", backOffOf(this.#spec.Labels));
  }
  /** Whether all replicas must stay available during planned disruptions. */
  get isAllNeeded(): boolean {
    return this.#keep("isAllNeeded", isAllNeeded(this.#spec));
  }
  /** Whether the service is rebalanced automatically when a node joins or returns. */
  get isRebalancedAlone(): boolean {
    return this.#keep("isRebalancedAlone", this.#spec.Labels[rebalanceLabel] === "auto");
  }
  get isRelayed(): boolean {
    return this.#keep("isRelayed", isRelayed(this.#spec.Labels));
  }
  get isSticky(): boolean {
    return this.#keep("isSticky", isSticky(this.#spec.Labels));
  }
  get isStopped(): boolean {
    return this.#keep("isStopped", isStopped(this.#spec));
  }
  get keepsVolumes(): boolean {
    return this.#keep("keepsVolumes", keepsVolumes(this.#spec));
  }
  /** The number of tasks that must keep running during planned disruptions. */
  get minAvailable(): number {
    return this.#keep("minAvailable", minAvailableOf(this.#spec));
  }
  get onLost(): OnLost {
    return this.#keep("onLost", onLostOf(this.#spec.Labels));
  }
  /** The node addresses on which the service's ports are published, or undefined for all nodes. */
  get publishOn(): readonly string[] | undefined {
    return this.#keep("publishOn", publishOnOf(this.#spec.Labels));
  }
  get schedule(): Schedule | undefined {
    return this.#keep("schedule", scheduleOf(this.#spec.Labels));
  }

  /** Caches the value by replacing the getter. */
  #keep<Value>(name: keyof ServiceSettings, value: Value): Value {
    Object.defineProperty(this, name, { value });
    return value;
  }
}
