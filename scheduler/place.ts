import type { Instant } from "../base/clock.ts";
import type { NetworkRequirement } from "../model/network/requirements.ts";
import { isAvoided } from "../model/node/condition.ts";
import type { PortConfig, TaskSpec } from "../model/service/spec.ts";
import type { NodeId } from "../model/shared/id.ts";
import { isLive, type Task } from "../model/task/task.ts";
import { type AffinityRules, countUnmetPreferences } from "./affinity.ts";
import { getConstraints } from "./constraint.ts";
import {
  type Explanation,
  explain,
  type Filter,
  filters,
  findRejectingFilter,
  getCacheKey,
  type Requirements,
  type Tolerance,
} from "./filter.ts";
import type { Fleet } from "./fleet.ts";
import type { ReleasedResources } from "./free-resources.ts";
import { getResourceNames } from "./generic-resources.ts";
import type { Host } from "./host.ts";
import { getDemand } from "./load.ts";
import type { ServiceLoad } from "./service-load.ts";
import { type Candidate, createSpread, getSpreadLabels, type Spread } from "./spread.ts";

/** Tasks with the same service and spec. They are placed together, so that the filters run only once. */
export interface Group {
  readonly tolerance?: Tolerance;
  readonly spec: TaskSpec;
  readonly specVersion: number;
  readonly ports: readonly PortConfig[];
  readonly networkNeeds?: readonly NetworkRequirement[];
  readonly needsUpgradedNode?: boolean;
  readonly neighbours?: AffinityRules;
  /**
   * The predecessor that must stop first. Set only if the group consists of a single task. The predecessor's resources
   * are treated as free on the predecessor's node.
   */
  readonly predecessor?: Task;
}

/**
 * Selects hosts for a group's tasks, one at a time. After each selection, the caller stores the task and updates the
 * loads.
 */
export interface HostSelector {
  /** Returns the best host for the next task, or undefined if no host is eligible. */
  best(): Host | undefined;
  /** Call after assigning a task to the best host and updating the host and service loads. */
  taken(): void;
}

/**
 * Selects hosts for a group's tasks. Hosts are ranked by recent failures and node conditions, then by this service's task count, then by
 * total task count.
 */
export function place(group: Group, fleet: Fleet, serviceLoad: ServiceLoad, now: Instant): HostSelector {
  const requirements = buildRequirements(group, serviceLoad);
  const { neighbours } = group;
  const activeFilters = getActiveFilters(requirements);
  const labels = getSpreadLabels(group.spec.Placement?.Preferences ?? []);
  const failures = serviceLoad.recentFailures(group.specVersion, now);
  const toCandidate = (host: Host): Candidate => {
    const { id } = host.node;
    const own = {
      host,
      failures: failures.get(id) ?? 0,
      isAvoided: isAvoided(host.node),
      ofService: serviceLoad.stayingOn(id),
    };
    return neighbours === undefined
      ? own
      : { ...own, unmet: countUnmetPreferences(neighbours, id), byReserved: neighbours.byReserved };
  };
  // Run the filters that depend only on the node first. They are cheaper than the filters that depend on the node's
  // load.
  const staticFilters = activeFilters.filter(({ dependsOnLoad }) => !dependsOnLoad);
  const loadFilters = activeFilters.filter(({ dependsOnLoad }) => dependsOnLoad);
  const isEligible = (host: Host): boolean => findRejectingFilter(staticFilters, requirements, host) === undefined;
  const hasNoCapacity = (host: Host): boolean => findRejectingFilter(loadFilters, requirements, host) !== undefined;
  const fits = (host: Host): boolean => isEligible(host) && !hasNoCapacity(host);
  const needsFullRanking = neighbours !== undefined && (neighbours.byReserved || neighbours.prefers.length > 0);
  if (labels.length > 0 || needsFullRanking) {
    const cacheKey = getCacheKey(requirements);
    const eligibleHosts =
      cacheKey === undefined ? [...fleet.all()].filter(isEligible) : fleet.getEligibleHosts(cacheKey, isEligible);
    const candidates = eligibleHosts.filter((host) => !hasNoCapacity(host)).map(toCandidate);
    return new RankedSelector(createSpread(labels, candidates), hasNoCapacity);
  }
  const isUnused = ({ node: { id } }: Host): boolean => serviceLoad.stayingOn(id) === 0 && !failures.has(id);
  // Skip the search for unused hosts if the service already has a task on every host.
  const hostsByLoad = serviceLoad.nodesCount < fleet.size ? fleet.hostsByTaskCount() : [].values();
  const avoidedNodes: NodeId[] = [];
  return new UnusedFirstSelector(
    hostsByLoad,
    (host) => {
      if (!isAvoided(host.node)) return isUnused(host) && fits(host);
      avoidedNodes.push(host.node.id);
      return false;
    },
    () => {
      const used = new Set([...serviceLoad.nodes(), ...failures.keys(), ...avoidedNodes]);
      const hosts = [...used].flatMap((id) => fleet.get(id) ?? []).filter(fits);
      return new RankedSelector(createSpread([], hosts.map(toCandidate)), hasNoCapacity);
    },
  );
}

/**
 * Checks a task that is already tied to a node, such as a global task. Returns why the task cannot run on that node, or
 * undefined if it can.
 */
export function confirmPlacement(
  group: Group,
  host: Host,
  ofService: (node: NodeId) => number,
): Explanation | undefined {
  const requirements = { ...buildRequirements(group, emptyServiceLoad), ofService };
  const rejectingFilter = findRejectingFilter(getActiveFilters(requirements), requirements, host);
  return rejectingFilter === undefined ? undefined : explain(new Map([[rejectingFilter, 1]]));
}

function getReleasedResources({ spec, ports, genericResources }: Task, node: NodeId): ReleasedResources {
  return { node, demand: getDemand(spec, ports), names: getResourceNames(genericResources) };
}

/** Builds the requirements that a node must meet to run the tasks in this group. */
export function buildRequirements(group: Group, serviceLoad: Pick<ServiceLoad, "liveOn">): Requirements {
  const { spec, ports, neighbours, predecessor } = group;
  const node = predecessor?.nodeId;
  return {
    spec,
    tolerance: group.tolerance ?? "none",
    demand: getDemand(spec, ports),
    constraints: getConstraints(spec),
    networkNeeds: group.networkNeeds ?? [],
    needsUpgradedNode: group.needsUpgradedNode === true,
    ...(neighbours === undefined ? {} : { neighbours }),
    ...(predecessor === undefined || node === undefined ? {} : { released: getReleasedResources(predecessor, node) }),
    ofService: (id) => serviceLoad.liveOn(id) - Number(id === node && predecessor !== undefined && isLive(predecessor)),
  };
}

/** Returns the filters that can reject a host for this group. All other filters are skipped. */
export function getActiveFilters(requirements: Requirements): readonly Filter[] {
  return filters.filter((filter) => filter.appliesTo(requirements));
}

const emptyServiceLoad = { liveOn: () => 0 };

/** Ranks all eligible hosts before the first task is placed. */
class RankedSelector implements HostSelector {
  readonly #spread: Spread;
  readonly #hasNoCapacity: (host: Host) => boolean;

  constructor(spread: Spread, hasNoCapacity: (host: Host) => boolean) {
    this.#spread = spread;
    this.#hasNoCapacity = hasNoCapacity;
  }

  best(): Host | undefined {
    return this.#spread.best()?.host;
  }

  taken(): void {
    const best = this.#spread.best();
    if (best === undefined) return;
    best.ofService += 1;
    this.#spread.settle(this.#hasNoCapacity(best.host));
  }
}

/**
 * Prefers hosts that have no task of this service, starting with the least loaded host. This is fast for a small number
 * of tasks, because the filters run on only a few hosts. Hosts that already run the service are ranked only after every
 * other host has received a task.
 */
class UnusedFirstSelector implements HostSelector {
  readonly #hosts: Iterator<Host>;
  readonly #isUnused: (host: Host) => boolean;
  readonly #rank: () => HostSelector;
  #next: Host | undefined;
  #fallback: HostSelector | undefined;

  constructor(hosts: Iterator<Host>, isUnused: (host: Host) => boolean, rank: () => HostSelector) {
    this.#hosts = hosts;
    this.#isUnused = isUnused;
    this.#rank = rank;
  }

  best(): Host | undefined {
    if (this.#fallback !== undefined) return this.#fallback.best();
    this.#next ??= this.#findUnusedHost();
    if (this.#next !== undefined) return this.#next;
    this.#fallback = this.#rank();
    return this.#fallback.best();
  }

  taken(): void {
    this.#next = undefined;
    this.#fallback?.taken();
  }

  #findUnusedHost(): Host | undefined {
    for (let next = this.#hosts.next(); next.done !== true; next = this.#hosts.next()) {
      if (this.#isUnused(next.value)) return next.value;
    }
    return undefined;
  }
}
