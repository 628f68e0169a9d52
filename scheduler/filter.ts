import { findDataPathFault, findUnmetRequirements, type NetworkRequirement } from "../model/network/requirements.ts";
import { conditionKinds, conditionRules, getConditions, getEffects } from "../model/node/condition.ts";
import { formatCause } from "../model/node/condition-message.ts";
import type { Node } from "../model/node/node.ts";
import { describeUnsupportedWork, hasOlderVersion, writerCheck } from "../model/node/version.ts";
import type { TaskSpec } from "../model/service/spec.ts";
import type { NodeId } from "../model/shared/id.ts";
import type { FilterName } from "../model/task/task.ts";
import type { AffinityRules } from "./affinity.ts";
import { type Constraint, satisfiesConstraints } from "./constraint.ts";
import { getFreeResources, isPortTaken, type ReleasedResources } from "./free-resources.ts";
import type { Host } from "./host.ts";
import type { Demand } from "./load.ts";
import { getNodeQuarantineReason } from "./placeholder-node.ts";
import {
  describePlatformMismatch,
  describeShortages,
  describeUnavailability,
  describeUnmetConstraints,
} from "./reasons.ts";

/**
 * The node conditions that a placement accepts: none, those that do not make tasks leave the node, or all. The scheduler
 * tries them in this order.
 */
export type Tolerance = "none" | "nonEvacuating" | "all";

/** The requirements that a node must meet to run a group of identical tasks. */
export interface Requirements {
  /** Defaults to `none`, which suits every optional placement, such as a rebalance. */
  readonly tolerance?: Tolerance;
  readonly spec: TaskSpec;
  readonly demand: Demand;
  readonly constraints: readonly Constraint[];
  readonly networkNeeds?: readonly NetworkRequirement[];
  /** Set if the task relies on a check that the previous version of Skein lacks. */
  readonly needsUpgradedNode?: boolean;
  /** Affinity rules that refer to other services' tasks, if any. */
  readonly neighbours?: AffinityRules;
  /** The resources that the task's predecessor releases on its node, if the task waits for a predecessor. */
  readonly released?: ReleasedResources;
  /** Counts the service's live tasks on a node, including tasks that were just placed. */
  ofService(node: NodeId): number;
}

/**
 * A check that can exclude a node for a task. Filters are stateless, so each can be tested, reordered or removed
 * independently.
 */
export interface Filter {
  readonly name: FilterName;
  /**
   * Returns a JSON-serializable cache key that contains all inputs of the filter except the node. If two keys are
   * equal, the filter rejects the same nodes for both. This method is absent if the filter's result also depends on
   * other tasks.
   */
  cacheKey?(requirements: Requirements): unknown;
  /** True if placing a task on a node can change the filter's result for that node. */
  readonly dependsOnLoad: boolean;
  appliesTo(requirements: Requirements): boolean;
  admits(requirements: Requirements, host: Host): boolean;
  explain(nodes: number): string;
  /** Returns detailed reasons for rejecting the host. Empty if and only if the filter admits the host. */
  reasons(requirements: Requirements, host: Host): readonly string[];
}

/**
 * Creates a filter that depends only on the stored node, not on the node's load. The filter receives only the value of
 * `cacheKey`, so no other requirement can affect the filter's result.
 */
function createNodeFilter<Key>(filter: {
  readonly name: FilterName;
  cacheKey(requirements: Requirements): Key;
  appliesTo(cacheKey: Key): boolean;
  admits(cacheKey: Key, node: Node): boolean;
  explain(nodes: number): string;
  reasons(cacheKey: Key, node: Node): readonly string[];
}): Filter {
  const { name, cacheKey, explain } = filter;
  return {
    name,
    cacheKey,
    explain,
    dependsOnLoad: false,
    appliesTo: (requirements) => filter.appliesTo(cacheKey(requirements)),
    admits: (requirements, { node }) => filter.admits(cacheKey(requirements), node),
    reasons: (requirements, { node }) => filter.reasons(cacheKey(requirements), node),
  };
}

const availabilityFilter = createNodeFilter({
  name: "availability",
  // Standalone containers may run on paused and drained nodes, because the user has already chosen the node.
  cacheKey: ({ spec }) => spec.Runtime === "attachment",
  appliesTo: () => true,
  admits: (isStandalone, node) =>
    node.status.state === "ready" && (node.spec.Availability === "active" || isStandalone),
  explain: (nodes) => `${nodes === 1 ? "1 node" : `${nodes} nodes`} not available for new tasks`,
  reasons: (_, node) => describeUnavailability(node),
});

const resources: Filter = {
  name: "resources",
  dependsOnLoad: true,
  appliesTo: ({ demand }) => demand.nanoCpus > 0 || demand.memoryBytes > 0 || demand.generic.size > 0,
  admits: (requirements, host) => fits(requirements, host),
  explain: (nodes) => `insufficient resources on ${formatNodeCount(nodes)}`,
  reasons: ({ demand, released }, host) => describeShortages(demand, getFreeResources(host, released)),
};

const pluginFilter = createNodeFilter({
  name: "plugins",
  cacheKey: ({ spec }) => getPlugins(spec),
  appliesTo: (required) => required.length > 0,
  admits: (required, node) => hasPlugins(node, required),
  explain: (nodes) => `missing plugin on ${formatNodeCount(nodes)}`,
  reasons: (required, node) =>
    required
      .filter((plugin) => !hasPlugins(node, [plugin]))
      .map(({ type, name }) => `${type.toLowerCase()} plugin ${name} is not installed`),
});

const constraints = createNodeFilter({
  name: "constraints",
  cacheKey: (requirements) => requirements.constraints,
  appliesTo: (required) => required.length > 0,
  admits: (required, node) => satisfiesConstraints(required, node),
  explain: (nodes) => `scheduling constraints not satisfied on ${formatNodeCount(nodes)}`,
  reasons: (required, node) => describeUnmetConstraints(required, node),
});

const platform = createNodeFilter({
  name: "platform",
  cacheKey: ({ spec }) => spec.Placement?.Platforms ?? anyPlatform,
  appliesTo: (allowed) => allowed.length > 0,
  admits: (allowed, node) => isPlatformAllowed(allowed, node),
  explain: (nodes) => `unsupported platform on ${formatNodeCount(nodes)}`,
  reasons: (allowed, node) => (isPlatformAllowed(allowed, node) ? [] : [describePlatformMismatch(allowed, node)]),
});

const hostPortFilter: Filter = {
  name: "hostPort",
  dependsOnLoad: true,
  appliesTo: ({ demand }) => demand.hostPorts.length > 0,
  admits: ({ demand, released }, host) => !demand.hostPorts.some((port) => isPortTaken(port, host, released)),
  explain: (nodes) => `host-mode port already in use on ${formatNodeCount(nodes)}`,
  reasons: ({ demand, released }, host) =>
    demand.hostPorts.filter((port) => isPortTaken(port, host, released)).map((port) => `host port ${port} is in use`),
};

const maxReplicasFilter: Filter = {
  name: "maxReplicas",
  dependsOnLoad: true,
  appliesTo: ({ spec }) => (spec.Placement?.MaxReplicas ?? 0) > 0,
  admits: (requirements, { node }) => requirements.ofService(node.id) < (requirements.spec.Placement?.MaxReplicas ?? 0),
  explain: () => "max replicas per node limit exceed",
  reasons: (requirements, host) =>
    maxReplicasFilter.admits(requirements, host)
      ? []
      : [
          `already runs ${requirements.ofService(host.node.id)} tasks (maximum per node: ${requirements.spec.Placement?.MaxReplicas})`,
        ],
};

/** Every task needs an address in the mesh subnet of its node. swarmkit has no such filter. */
const addressFilter: Filter = {
  name: "address",
  dependsOnLoad: true,
  appliesTo: () => true,
  admits: (_, { load }) => load.held < addressesPerNode,
  explain: (nodes) => `no task address left on ${formatNodeCount(nodes)}`,
  reasons: (_, { load }) => (load.held < addressesPerNode ? [] : [`all ${addressesPerNode} task addresses are in use`]),
};
export const addressesPerNode = 253;

const networks = createNodeFilter({
  name: "networks",
  cacheKey: ({ networkNeeds = [] }) => networkNeeds,
  appliesTo: (needs) => needs.length > 0,
  admits: (needs, node) => findUnmetRequirements(needs, node).length === 0,
  explain: (nodes) => `network features not available on ${formatNodeCount(nodes)}`,
  reasons: findUnmetRequirements,
});

const versionFilter = createNodeFilter({
  name: "version",
  cacheKey: ({ needsUpgradedNode = false }) => needsUpgradedNode,
  appliesTo: (isNeeded) => isNeeded,
  admits: (_, { description }) => !hasOlderVersion(description),
  explain: (nodes) =>
    `the Skein version on ${formatNodeCount(nodes)} lacks ${writerCheck}: run \`skein machine upgrade\``,
  reasons: (_, { description }) =>
    hasOlderVersion(description) ? [describeUnsupportedWork(description, writerCheck)] : [],
});

const affinityFilter: Filter = {
  name: "together",
  dependsOnLoad: false,
  appliesTo: ({ neighbours }) => (neighbours?.together.length ?? 0) > 0,
  admits: ({ neighbours }, { node }) => neighbours?.together.every((other) => other.placedOn(node.id) > 0) !== false,
  explain: (nodes) => `affinity rule not satisfied on ${formatNodeCount(nodes)}`,
  reasons: (requirements, host) =>
    affinityFilter.admits(requirements, host)
      ? []
      : ["affinity rule not satisfied: the required service has no task on this node"],
};

const antiAffinityFilter: Filter = {
  name: "apart",
  dependsOnLoad: true,
  appliesTo: ({ neighbours }) => (neighbours?.apart.length ?? 0) > 0 || neighbours?.isApartFromItself === true,
  admits: (requirements, { node }) => satisfiesAntiAffinity(requirements, node.id),
  explain: (nodes) => `anti-affinity rule not satisfied on ${formatNodeCount(nodes)}`,
  reasons: (requirements, host) =>
    antiAffinityFilter.admits(requirements, host)
      ? []
      : ["anti-affinity rule not satisfied: a conflicting task runs on this node"],
};

function satisfiesAntiAffinity({ neighbours, ofService }: Requirements, node: NodeId): boolean {
  if (neighbours?.isApartFromItself === true && ofService(node) > 0) return false;
  return neighbours?.apart.some((other) => other.placedOn(node) > 0) !== true;
}

/** Standalone containers are exempt from the condition filters, because the user has already chosen the node. */
function getTolerance({ spec, tolerance = "none" }: Requirements): Tolerance {
  return spec.Runtime === "attachment" ? "all" : tolerance;
}

/** One filter for each node condition that makes the node the last resort for all tasks. */
const conditionFilters = conditionKinds
  .filter((kind) => conditionRules[kind].lastResortFor === "all")
  .map((kind) => {
    const getReasons = (node: Node): readonly string[] =>
      getConditions(node)
        .filter((condition) => condition.kind === kind && getEffects(node, condition).lastResortFor === "all")
        .map(formatCause);
    return createNodeFilter({
      name: "condition",
      cacheKey: getTolerance,
      appliesTo: (tolerance) =>
        conditionRules[kind].evacuates === undefined ? tolerance === "none" : tolerance !== "all",
      admits: (_, node) => getConditions(node).length === 0 || getReasons(node).length === 0,
      explain: (nodes) => `${conditionRules[kind].label} on ${formatNodeCount(nodes)}`,
      reasons: (_, node) => getReasons(node),
    });
  });

const dataPathFilter = createNodeFilter({
  name: "condition",
  cacheKey: (requirements) => (getTolerance(requirements) === "all" ? [] : (requirements.networkNeeds ?? [])),
  appliesTo: (needs) => needs.length > 0,
  admits: (needs, node) => findDataPathFault(needs, node) === undefined,
  explain: (nodes) => `no data path on ${formatNodeCount(nodes)}`,
  reasons: (needs, node) => [findDataPathFault(needs, node) ?? []].flat(),
});

/**
 * All filters. The filters from swarmkit come first, in their original order. Skein's own filters follow. The condition
 * filters come last, so that an explanation names a condition only if nothing else excludes the node.
 */
export const filters: readonly Filter[] = [
  availabilityFilter,
  resources,
  pluginFilter,
  constraints,
  platform,
  hostPortFilter,
  maxReplicasFilter,
  addressFilter,
  networks,
  affinityFilter,
  antiAffinityFilter,
  versionFilter,
  ...conditionFilters,
  dataPathFilter,
];

/**
 * Returns a cache key for the filters that do not depend on the load. Equal keys guarantee equal filter results.
 * Returns undefined if any of those filters depends on other tasks.
 */
export function getCacheKey(requirements: Requirements): string | undefined {
  const staticFilters = filters.filter((filter) => !filter.dependsOnLoad && filter.appliesTo(requirements));
  if (staticFilters.some(({ cacheKey }) => cacheKey === undefined)) return undefined;
  return JSON.stringify(staticFilters.map((filter) => [filter.name, filter.cacheKey?.(requirements)]));
}

/** Returns the first active filter that rejects the host. */
export function findRejectingFilter(
  active: readonly Filter[],
  requirements: Requirements,
  host: Host,
): Filter | undefined {
  for (const filter of active) if (!filter.admits(requirements, host)) return filter;
  return undefined;
}

/** Returns all reasons why the host cannot run a task of the group. */
export function getRejectionReasons(requirements: Requirements, host: Host): readonly string[] {
  return filters
    .filter((filter) => filter.appliesTo(requirements))
    .flatMap((filter) => filter.reasons(requirements, host));
}

/** Explains why no node can run a task. */
export interface Explanation {
  /** A message for users. Code must not match on it. */
  readonly text: string;
  readonly filters: readonly FilterName[];
}

/**
 * Builds swarmkit's "no suitable node" message. The filter that rejected the most nodes is listed first. Ties are
 * listed in filter order.
 */
export function explain(rejections: ReadonlyMap<Filter, number>): Explanation {
  const sortedRejections = [...rejections].sort(
    ([filter, nodes], [other, otherNodes]) => otherNodes - nodes || filters.indexOf(filter) - filters.indexOf(other),
  );
  const reasons = sortedRejections.map(([filter, nodes]) => filter.explain(nodes)).join("; ");
  return {
    text: reasons === "" ? "no suitable node" : `no suitable node (${reasons})`,
    filters: sortedRejections.map(([filter]) => filter.name),
  };
}

/** The explanation used when a node passed the address filter, but allocating a mesh address on it then failed. */
export const noAddressExplanation = explain(new Map([[addressFilter, 1]]));

/** Whether the spec allows the node's platform. An empty list allows any platform. */
export function matchesPlatform(spec: TaskSpec, node: Node): boolean {
  return isPlatformAllowed(spec.Placement?.Platforms ?? anyPlatform, node);
}

type Platforms = NonNullable<NonNullable<TaskSpec["Placement"]>["Platforms"]>;
const anyPlatform: Platforms = [];

function isPlatformAllowed(platforms: Platforms, node: Node): boolean {
  const { architecture = "", os = "" } = node.description ?? {};
  if (platforms.length === 0 || getNodeQuarantineReason(node) !== undefined) return true;
  return platforms.some(
    (allowed) =>
      matchesOrIsUnset(allowed.OS, os) &&
      matchesOrIsUnset(normalizeArchitecture(allowed.Architecture), normalizeArchitecture(architecture)),
  );
}

function matchesOrIsUnset(allowed: string | undefined, actual: string | undefined): boolean {
  return allowed === undefined || allowed === "" || allowed === actual;
}

function normalizeArchitecture(architecture: string | undefined): string | undefined {
  if (architecture === "x86_64") return "amd64";
  return architecture === "aarch64" ? "arm64" : architecture;
}

function fits({ demand, released }: Requirements, host: Host): boolean {
  const free = getFreeResources(host, released);
  if (demand.nanoCpus > free.nanoCpus || demand.memoryBytes > free.memoryBytes) return false;
  if (demand.generic.size === 0) return true;
  return (
    [...demand.generic].every(([kind, requested]) => requested <= free.generic(kind)) &&
    demand.names.every((name) => free.named(name) === "free")
  );
}

interface Plugin {
  readonly type: string;
  readonly name: string;
}

function getPlugins(spec: TaskSpec): readonly Plugin[] {
  const volumes = (spec.ContainerSpec.Mounts ?? [])
    .map((mount) => mount.VolumeOptions?.DriverConfig?.Name ?? "")
    .filter((name) => name !== "" && name !== "local")
    .map((name) => ({ type: "Volume", name }));
  const log = spec.LogDriver?.Name ?? "";
  return log === "" || log === "none" ? volumes : [...volumes, { type: "Log", name: log }];
}

/**
 * Whether the node has all required plugins. If the node's engine lists no plugins of a given type, support for that
 * type is unknown, and the check passes.
 */
function hasPlugins(node: Node, required: readonly Plugin[]): boolean {
  const availablePlugins = node.description?.plugins ?? [];
  return required.every(({ type, name }) => {
    const names = availablePlugins.filter((plugin) => plugin.type === type).map((plugin) => plugin.name);
    return names.length === 0 || names.includes(name) || names.includes(`${name}:latest`);
  });
}

function formatNodeCount(nodes: number): string {
  return nodes === 1 ? "1 node" : `${nodes} nodes`;
}
