import { getHostname } from "../node/description.ts";
import type { Node } from "../node/node.ts";
import type { TaskSpec } from "./spec.ts";

/*
 * Resource limits that a node's kernel cannot enforce. The engine ignores such a limit and starts the container anyway.
 * Skein also starts the container, but warns the user. Nodes report these limits in
 * `NodeDescription.unsupportedLimits`.
 */

interface Limit {
  /** The name of the corresponding field in `Resources`. */
  readonly field: string;
  readonly cause: string;
  readonly fix: string;
  isRequested(resources: TaskSpec["Resources"]): boolean;
}

const limits = {
  memory: {
    field: "Limits.MemoryBytes",
    cause: "the memory cgroup controller is disabled",
    fix: "add cgroup_enable=memory to the kernel command line (/boot/firmware/cmdline.txt on a Raspberry Pi), and reboot",
    isRequested: (resources) => (resources?.Limits?.MemoryBytes ?? 0) > 0,
  },
  pids: {
    field: "Limits.Pids",
    cause: "the pids cgroup controller is disabled",
    fix: "remove cgroup_disable=pids from the kernel command line or install a kernel with CONFIG_CGROUP_PIDS, and reboot",
    isRequested: (resources) => (resources?.Limits?.Pids ?? 0) > 0,
  },
  swappiness: {
    field: "MemorySwappiness",
    cause: "this setting requires the cgroup v1 memory controller",
    fix: "remove mem_swappiness, or limit swap with memswap_limit",
    isRequested: (resources) => (resources?.MemorySwappiness ?? -1) >= 0,
  },
} as const satisfies Record<string, Limit>;

export type LimitName = keyof typeof limits;
const limitNames = Object.keys(limits) as readonly LimitName[];

function cannotEnforceLimit({ description }: Pick<Node, "description">, name: LimitName): boolean {
  return description?.unsupportedLimits?.includes(name) ?? false;
}

export interface DisabledController {
  readonly name: LimitName;
  readonly cause: string;
  readonly fix: string;
}

/**
 * Returns the cgroup controllers that are disabled on the node. Swappiness is left out, because it is normally
 * unavailable with cgroup v2.
 */
export function getDisabledControllers({ description }: Pick<Node, "description">): readonly DisabledController[] {
  return describeDisabledControllers(description?.unsupportedLimits ?? []);
}

export function describeDisabledControllers(unsupportedLimits: readonly string[]): readonly DisabledController[] {
  return (["memory", "pids"] as const)
    .filter((name) => unsupportedLimits.includes(name))
    .map((name) => ({
      name,
      cause: `${limits[name].cause}, so ${name} limits are not enforced`,
      fix: limits[name].fix,
    }));
}

/**
 * Returns the `Resources` fields that the Docker Engine will ignore. A field is ignored if the spec sets it and
 * `unsupported` lists its limit.
 */
export function findIgnoredFields({ Resources }: TaskSpec, unsupported: readonly LimitName[]): readonly string[] {
  return unsupported.filter((name) => limits[name].isRequested(Resources)).map((name) => limits[name].field);
}

const maxListedHostnames = 5;

/** Returns one warning for each resource setting in the spec that some nodes cannot enforce. */
export function getLimitWarnings({ Resources }: TaskSpec, nodes: () => Iterable<Node>): readonly string[] {
  return limitNames.flatMap((name) => {
    const { field, cause, fix, isRequested } = limits[name];
    if (!isRequested(Resources)) return [];
    const hostnames = [...nodes()].filter((node) => cannotEnforceLimit(node, name)).map(getHostname);
    if (hostnames.length === 0) return [];
    const overflowSuffix =
      hostnames.length > maxListedHostnames ? ` and ${hostnames.length - maxListedHostnames} more nodes` : "";
    const nodeList = `${hostnames.sort().slice(0, maxListedHostnames).join(", ")}${overflowSuffix}`;
    return [`Resources.${field} has no effect on ${nodeList}: ${cause}; ${fix}`];
  });
}

/** Describes a memory or process limit that `after` adds, and that none of the nodes would enforce. */
export function findUnenforcedLimit(
  before: TaskSpec | undefined,
  after: TaskSpec,
  nodes: () => readonly Node[],
): string | undefined {
  const name = (["memory", "pids"] as const).find((each) => {
    if (!limits[each].isRequested(after.Resources) || limits[each].isRequested(before?.Resources)) return false;
    const all = nodes();
    return all.length > 0 && all.every((node) => cannotEnforceLimit(node, each));
  });
  return (
    name &&
    `no node can enforce Resources.${limits[name].field}, because ${limits[name].cause}: remove the limit, or ${limits[name].fix}`
  );
}

/** Returns the memory limit that the node enforces for the task, or 0 if there is none. */
export function getEnforcedMemoryLimit({ Resources }: TaskSpec, node: Pick<Node, "description"> | undefined): number {
  return node !== undefined && cannotEnforceLimit(node, "memory") ? 0 : (Resources?.Limits?.MemoryBytes ?? 0);
}
