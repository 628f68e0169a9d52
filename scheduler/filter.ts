import type { NodeId } from "../base/id.ts";
import { usesReadOnlySocket } from "../model/labels/container.ts";
import { findUnmetRequirements, type NetworkRequirement } from "../model/network/requirements.ts";
import { getExhaustedDirectories } from "../model/node/full-disk.ts";
import type { Node } from "../model/node/node.ts";
import type { TaskSpec } from "../model/service/spec.ts";
import type { FilterName } from "../model/task/task.ts";
import { type Constraint, meets } from "./constraint.ts";
import { freeOn, isPortTaken, type Released } from "./free.ts";
import type { Host } from "./host.ts";
import type { Demand } from "./load.ts";
import type { Neighbours } from "./neighbours.ts";
import { shortages, unavailable, unmet, wrongPlatform } from "./reasons.ts";
import { whyAside } from "./stand-in.ts";

/** What a group of like tasks asks of a node. */
export interface Ask {
  readonly spec: TaskSpec;
  readonly demand: Demand;
  readonly constraints: readonly Constraint[];
  readonly networkNeeds?: readonly NetworkRequirement[];
  /** What is asked of other services' tasks, if anything. */
  readonly neighbours?: Neighbours;
  /** What the task's predecessor, if it waits for the end of one, gives up where it is. */
  readonly released?: Released;
  /** Live tasks of the service on a node, those just placed included. */
  ofService(node: NodeId): number;
}

/** One reason why a node may not take a task. Stateless, so each can be tested, reordered or dropped on its own. */
export interface Filter {
  readonly name: FilterName;
  /**
   * All that the filter's verdict depends on beside the node's row, as JSON can tell it apart: groups that ask the same are kept
   * off the same nodes. Absent where other tasks have a say, too.
   */
  asked?(ask: Ask): unknown;
  /** Its verdict on a node can change when a task is placed there. */
  readonly dependsOnLoad: boolean;
  concerns(ask: Ask): boolean;
  admits(ask: Ask, host: Host): boolean;
  explain(nodes: number): string;
  /** What it has against this host, with the numbers: empty exactly if it admits it. */
  reasons(ask: Ask, host: Host): readonly string[];
}

/**
 * A filter by the node's row alone. It is shown nothing of the group but what it has `asked`, so that nothing else can change its
 * verdict.
 */
function byRow<Asked>(filter: {
  readonly name: FilterName;
  asked(ask: Ask): Asked;
  concerns(asked: Asked): boolean;
  admits(asked: Asked, node: Node): boolean;
  explain(nodes: number): string;
  reasons(asked: Asked, node: Node): readonly string[];
}): Filter {
  const { name, asked, explain } = filter;
  return {
    name,
    asked,
    explain,
    dependsOnLoad: false,
    concerns: (ask) => filter.concerns(asked(ask)),
    admits: (ask, { node }) => filter.admits(asked(ask), node),
    reasons: (ask, { node }) => filter.reasons(asked(ask), node),
  };
}

const ready = byRow({
  name: "availability",
  // Whoever starts a container by hand has chosen the node.
  asked: ({ spec }) => spec.Runtime === "attachment",
  concerns: () => true,
  admits: (isByHand, node) => node.status.state === "ready" && (node.spec.Availability === "active" || isByHand),
  explain: (nodes) => `${nodes === 1 ? "1 node" : `${nodes} nodes`} not available for new tasks`,
  reasons: (_, node) => unavailable(node),
});

const resources: Filter = {
  name: "resources",
  dependsOnLoad: true,
  concerns: ({ demand }) => demand.nanoCpus > 0 || demand.memoryBytes > 0 || demand.generic.size > 0,
  admits: (ask, host) => fits(ask, host),
  explain: (nodes) => `insufficient resources on ${count(nodes)}`,
  reasons: ({ demand, released }, host) => shortages(demand, freeOn(host, released)),
};

const plugins = byRow({
  name: "plugins",
  asked: ({ spec }) => pluginsOf(spec),
  concerns: (wanted) => wanted.length > 0,
  admits: (wanted, node) => hasPlugins(node, wanted),
  explain: (nodes) => `missing plugin on ${count(nodes)}`,
  reasons: (wanted, node) =>
    wanted
      .filter((plugin) => !hasPlugins(node, [plugin]))
      .map(({ type, name }) => `there is no ${type.toLowerCase()} plugin ${name}`),
});

const constraints = byRow({
  name: "constraints",
  asked: (ask) => ask.constraints,
  concerns: (wanted) => wanted.length > 0,
  admits: (wanted, node) => meets(wanted, node),
  explain: (nodes) => `scheduling constraints not satisfied on ${count(nodes)}`,
  reasons: (wanted, node) => unmet(wanted, node),
});

const platform = byRow({
  name: "platform",
  asked: ({ spec }) => spec.Placement?.Platforms ?? anyPlatform,
  concerns: (allowed) => allowed.length > 0,
  admits: (allowed, node) => isAllowed(allowed, node),
  explain: (nodes) => `unsupported platform on ${count(nodes)}`,
  reasons: (allowed, node) => (isAllowed(allowed, node) ? [] : [wrongPlatform(allowed, node)]),
});

const hostPort: Filter = {
  name: "hostPort",
  dependsOnLoad: true,
  concerns: ({ demand }) => demand.hostPorts.length > 0,
  admits: ({ demand, released }, host) => !demand.hostPorts.some((port) => isPortTaken(port, host, released)),
  explain: (nodes) => `host-mode port already in use on ${count(nodes)}`,
  reasons: ({ demand, released }, host) =>
    demand.hostPorts.filter((port) => isPortTaken(port, host, released)).map((port) => `host port ${port} is in use`),
};

const maxReplicas: Filter = {
  name: "maxReplicas",
  dependsOnLoad: true,
  concerns: ({ spec }) => (spec.Placement?.MaxReplicas ?? 0) > 0,
  admits: (ask, { node }) => ask.ofService(node.id) < (ask.spec.Placement?.MaxReplicas ?? 0),
  explain: () => "max replicas per node limit exceed",
  reasons: (ask, host) =>
    maxReplicas.admits(ask, host)
      ? []
      : [`has ${ask.ofService(host.node.id)} tasks of at most ${ask.spec.Placement?.MaxReplicas} per node`],
};

/** Ours, not swarmkit's: every task needs an address in its node's slice of the mesh pool. */
const address: Filter = {
  name: "address",
  dependsOnLoad: true,
  concerns: () => true,
  admits: (_, { load }) => load.held < addressesPerNode,
  explain: (nodes) => `no task address left on ${count(nodes)}`,
  reasons: (_, { load }) => (load.held < addressesPerNode ? [] : [`all ${addressesPerNode} task addresses are in use`]),
};
export const addressesPerNode = 253;

const networks = byRow({
  name: "networks",
  asked: ({ networkNeeds = [] }) => networkNeeds,
  concerns: (needs) => needs.length > 0,
  admits: (needs, node) => findUnmetRequirements(needs, node).length === 0,
  explain: (nodes) => `network features not available on ${count(nodes)}`,
  reasons: findUnmetRequirements,
});

const together: Filter = {
  name: "together",
  dependsOnLoad: false,
  concerns: ({ neighbours }) => (neighbours?.together.length ?? 0) > 0,
  admits: ({ neighbours }, { node }) => neighbours?.together.every((other) => other.placedOn(node.id) > 0) !== false,
  explain: (nodes) => `no task of a service that it needs beside it on ${count(nodes)}`,
  reasons: (ask, host) => (together.admits(ask, host) ? [] : ["no task of a service that it needs beside it"]),
};

const apart: Filter = {
  name: "apart",
  dependsOnLoad: true,
  concerns: ({ neighbours }) => (neighbours?.apart.length ?? 0) > 0 || neighbours?.isApartFromItself === true,
  admits: (ask, { node }) => isApart(ask, node.id),
  explain: (nodes) => `kept apart from another task on ${count(nodes)}`,
  reasons: (ask, host) => (apart.admits(ask, host) ? [] : ["kept apart from a task that is there"]),
};

function isApart({ neighbours, ofService }: Ask, node: NodeId): boolean {
  if (neighbours?.isApartFromItself === true && ofService(node) > 0) return false;
  return neighbours?.apart.some((other) => other.placedOn(node) > 0) !== true;
}

/** Former versions do not know the label's value `view`, and would mount the socket that gives root. */
const viewSocket = byRow({
  name: "viewSocket",
  asked: ({ spec }) => usesReadOnlySocket(spec.ContainerSpec.Labels ?? {}),
  concerns: (isWanted) => isWanted,
  admits: (_, node) => hasViewSocket(node),
  explain: (nodes) => `no Docker socket that only reads on ${count(nodes)}`,
  reasons: (_, node) =>
    hasViewSocket(node) ? [] : ["its version of Skein has no Docker socket that only reads: upgrade it"],
});

/** Every version that follows a new root certificate has that socket. */
function hasViewSocket({ description }: Node): boolean {
  return description?.followsRoot === true;
}

const disk = byRow({
  name: "disk",
  // The user who starts a standalone container has chosen the node.
  asked: ({ spec }) => spec.Runtime !== "attachment",
  concerns: (isScheduled) => isScheduled,
  admits: (_, node) => getExhaustedDirectories(node).length === 0,
  explain: (nodes) => `disk full on ${count(nodes)}`,
  reasons: (_, node) =>
    getExhaustedDirectories(node).map((directory) => `disk full: no space or inodes left in ${directory}`),
});

/** In swarmkit's order, ours last. */
export const filters: readonly Filter[] = [
  ready,
  resources,
  plugins,
  constraints,
  platform,
  hostPort,
  maxReplicas,
  address,
  networks,
  together,
  apart,
  viewSocket,
  disk,
];

/**
 * What a group asks of nodes' rows: equal texts, equal verdicts of the filters that do not depend on load. Undefined if other tasks
 * have a say in one of them.
 */
export function askedOfRow(ask: Ask): string | undefined {
  const lasting = filters.filter((filter) => !filter.dependsOnLoad && filter.concerns(ask));
  if (lasting.some(({ asked }) => asked === undefined)) return undefined;
  return JSON.stringify(lasting.map((filter) => [filter.name, filter.asked?.(ask)]));
}

/** The first filter, of those that matter to this group, that keeps it off the host. */
export function vetoOf(active: readonly Filter[], ask: Ask, host: Host): Filter | undefined {
  for (const filter of active) if (!filter.admits(ask, host)) return filter;
  return undefined;
}

/** Everything that keeps a task of the group off the host, not only the first. */
export function reasonsAgainst(ask: Ask, host: Host): readonly string[] {
  return filters.filter((filter) => filter.concerns(ask)).flatMap((filter) => filter.reasons(ask, host));
}

/** Why no node takes a task. */
export interface Explanation {
  /** For users. Nothing may depend on its words. */
  readonly text: string;
  readonly filters: readonly FilterName[];
}

/**
 * Why tasks stay pending, in swarmkit's words: the filter that kept off most nodes comes first, then in the filters'
 * order.
 */
export function explain(vetoes: ReadonlyMap<Filter, number>): Explanation {
  const worstFirst = [...vetoes].sort(
    ([filter, nodes], [other, others]) => others - nodes || filters.indexOf(filter) - filters.indexOf(other),
  );
  const reasons = worstFirst.map(([filter, nodes]) => filter.explain(nodes)).join("; ");
  return {
    text: reasons === "" ? "no suitable node" : `no suitable node (${reasons})`,
    filters: worstFirst.map(([filter]) => filter.name),
  };
}

/** Where a node has no address for another task, though its load did not say so. */
export const noAddressLeft = explain(new Map([[address, 1]]));

/** Whether the node's platform is one of those that the spec allows; none named means any. */
export function suitsPlatform(spec: TaskSpec, node: Node): boolean {
  return isAllowed(spec.Placement?.Platforms ?? anyPlatform, node);
}

type Platforms = NonNullable<NonNullable<TaskSpec["Placement"]>["Platforms"]>;
const anyPlatform: Platforms = [];

function isAllowed(platforms: Platforms, node: Node): boolean {
  const { architecture = "", os = "" } = node.description ?? {};
  if (platforms.length === 0 || whyAside(node) !== undefined) return true;
  return platforms.some(
    (allowed) => sameOrAny(allowed.OS, os) && sameOrAny(normalized(allowed.Architecture), normalized(architecture)),
  );
}

function sameOrAny(allowed: string | undefined, actual: string | undefined): boolean {
  return allowed === undefined || allowed === "" || allowed === actual;
}

function normalized(architecture: string | undefined): string | undefined {
  if (architecture === "x86_64") return "amd64";
  return architecture === "aarch64" ? "arm64" : architecture;
}

function fits({ demand, released }: Ask, host: Host): boolean {
  const free = freeOn(host, released);
  if (demand.nanoCpus > free.nanoCpus || demand.memoryBytes > free.memoryBytes) return false;
  if (demand.generic.size === 0) return true;
  return (
    [...demand.generic].every(([kind, asked]) => asked <= free.generic(kind)) &&
    demand.names.every((name) => free.named(name) === "free")
  );
}

interface Plugin {
  readonly type: string;
  readonly name: string;
}

function pluginsOf(spec: TaskSpec): readonly Plugin[] {
  const volumes = (spec.ContainerSpec.Mounts ?? [])
    .map((mount) => mount.VolumeOptions?.DriverConfig?.Name ?? "")
    .filter((name) => name !== "" && name !== "local")
    .map((name) => ({ type: "Volume", name }));
  const log = spec.LogDriver?.Name ?? "";
  return log === "" || log === "none" ? volumes : [...volumes, { type: "Log", name: log }];
}

/** An engine that lists no plugin of a type has not said anything about it. */
function hasPlugins(node: Node, wanted: readonly Plugin[]): boolean {
  const offered = node.description?.plugins ?? [];
  return wanted.every(({ type, name }) => {
    const names = offered.filter((plugin) => plugin.type === type).map((plugin) => plugin.name);
    return names.length === 0 || names.includes(name) || names.includes(`${name}:latest`);
  });
}

function count(nodes: number): string {
  return nodes === 1 ? "1 node" : `${nodes} nodes`;
}
