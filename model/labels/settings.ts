import { type HttpRoute, parseStoredRoutes } from "../http/route.ts";
import { type Canary, parseCanary } from "../release/canary.ts";
import { parseReleaseCommand, type ReleaseCommand } from "../release/release-command.ts";
import type { SharedSpec } from "../service/service.ts";
import { type Affinity, parseAffinity } from "./affinity.ts";
import { type Checks, parseChecks } from "./checks.ts";
import { type Autoscale, parseAutoscale } from "./features/autoscaling.ts";
import { isSticky, parsePublishOn, usesIpv6Relay } from "./load-balancing.ts";
import { getMinAvailable, requiresAllReplicas } from "./min-available.ts";
import { parseSchedule, type Schedule } from "./schedule.ts";
import { type BackOff, type NodeLossPolicy, parseBackOff, parseNodeLossPolicy, rebalanceLabel } from "./service.ts";
import { isStopped } from "./stopped.ts";
import { volumeAffinityLabel } from "./volume-affinity.ts";

/**
 * Returns the settings that are configured through a service's labels. Specs are immutable, so each label is parsed on
 * first use and cached per spec. Reading a setting throws INVALID if the label's value is invalid.
 */
export function getServiceSettings(spec: SharedSpec): ServiceSettings {
  const cachedSettings = settingsCache.get(spec);
  if (cachedSettings !== undefined) return cachedSettings;
  const newSettings = new ServiceSettings(spec);
  settingsCache.set(spec, newSettings);
  return newSettings;
}

const settingsCache = new WeakMap<SharedSpec, ServiceSettings>();

class ServiceSettings {
  readonly #spec: SharedSpec;

  constructor(spec: SharedSpec) {
    this.#spec = spec;
  }

  get affinity(): Affinity | undefined {
    return this.#memoize("affinity", parseAffinity(this.#spec.Labels));
  }
  get autoscale(): Autoscale | undefined {
    return this.#memoize("autoscale", parseAutoscale(this.#spec));
  }
  get backOff(): BackOff {
    return this.#memoize("backOff", parseBackOff(this.#spec.Labels));
  }
  get canary(): Canary | undefined {
    return this.#memoize("canary", parseCanary(this.#spec.Labels));
  }
  get checks(): Checks {
    return this.#memoize("checks", parseChecks(this.#spec.Labels));
  }
  /** Whether all replicas must stay available during planned disruptions. */
  get requiresAllReplicas(): boolean {
    return this.#memoize("requiresAllReplicas", requiresAllReplicas(this.#spec));
  }
  /** Whether the service is rebalanced automatically when a node joins or returns. */
  get isAutoRebalanced(): boolean {
    return this.#memoize("isAutoRebalanced", this.#spec.Labels[rebalanceLabel] === "auto");
  }
  /** False if a task may start on a node without its replica's data. */
  get hasVolumeAffinity(): boolean {
    return this.#memoize("hasVolumeAffinity", this.#spec.Labels[volumeAffinityLabel] !== "off");
  }
  get usesIpv6Relay(): boolean {
    return this.#memoize("usesIpv6Relay", usesIpv6Relay(this.#spec.Labels));
  }
  get isSticky(): boolean {
    return this.#memoize("isSticky", isSticky(this.#spec.Labels));
  }
  get isStopped(): boolean {
    return this.#memoize("isStopped", isStopped(this.#spec));
  }
  /** The number of tasks that must keep running during planned disruptions. */
  get minAvailable(): number {
    return this.#memoize("minAvailable", getMinAvailable(this.#spec));
  }
  get onLost(): NodeLossPolicy {
    return this.#memoize("onLost", parseNodeLossPolicy(this.#spec.Labels));
  }
  /** The node addresses on which the service's ports are published, or undefined for all nodes. */
  get publishOn(): readonly string[] | undefined {
    return this.#memoize("publishOn", parsePublishOn(this.#spec.Labels));
  }
  get release(): ReleaseCommand | undefined {
    return this.#memoize("release", parseReleaseCommand(this.#spec.Labels));
  }
  /** The service's HTTP routes. Never throws: a service with invalid route labels has no routes. */
  get routes(): readonly HttpRoute[] {
    return this.#memoize("routes", parseStoredRoutes(this.#spec.Labels));
  }
  get schedule(): Schedule | undefined {
    return this.#memoize("schedule", parseSchedule(this.#spec.Labels));
  }

  /** Caches a value by replacing its getter with a plain property. */
  #memoize<Value>(name: keyof ServiceSettings, value: Value): Value {
    Object.defineProperty(this, name, { value });
    return value;
  }
}
