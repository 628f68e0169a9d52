import { hostnameOf } from "./description.ts";
import type { Node } from "./node.ts";
import type { TaskSpec } from "./service-spec.ts";

/*
 * Resource settings that a node's kernel cannot enforce. The engine discards such a setting and starts the container, and so does Skein, but
 * with a warning. Nodes report them in `NodeDescription.unsupportedLimits`.
 */

interface Limit {
  /** The field of `Resources`. */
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
    cause: "only the memory controller of cgroup v1 has that setting",
    fix: "remove mem_swappiness, or limit swap with memswap_limit",
    isRequested: (resources) => (resources?.MemorySwappiness ?? -1) >= 0,
  },
} as const satisfies Record<string, Limit>;

export type LimitName = keyof typeof limits;
const limitNames = Object.keys(limits) as readonly LimitName[];

function lacks({ description }: Pick<Node, "description">, name: LimitName): boolean {
  return description?.unsupportedLimits?.includes(name) ?? false;
}

export interface DisabledController {
  readonly name: LimitName;
  readonly cause: string;
  readonly fix: string;
}

/** The cgroup controllers that the node lacks. Swappiness is not among them, because cgroup v2 is no fault. */
export function disabledControllersOf({ description }: Pick<Node, "description">): readonly DisabledController[] {
  return disabledControllers(description?.unsupportedLimits ?? []);
}

export function disabledControllers(unsupportedLimits: readonly string[]): readonly DisabledController[] {
  return (["memory", "pids"] as const)
    .filter((name) => unsupportedLimits.includes(name))
    .map((name) => ({
      name,
      cause: `${limits[name].cause}, so ${name} limits are not enforced`,
      fix: limits[name].fix,
    }));
}

/** The fields of `Resources` that the spec sets, and that an engine with these `unsupported` limits discards. */
export function discardedFields({ Resources }: TaskSpec, unsupported: readonly LimitName[]): readonly string[] {
  return unsupported.filter((name) => limits[name].isRequested(Resources)).map((name) => limits[name].field);
}

const hostnamesMax = 5;

/** One warning for each setting of the spec that some of the nodes cannot enforce. */
export function limitWarnings({ Resources }: TaskSpec, nodes: () => Iterable<Node>): readonly string[] {
  return limitNames.flatMap((name) => {
    const { field, cause, fix, isRequested } = limits[name];
    if (!isRequested(Resources)) return [];
    const hostnames = [...nodes()].filter((node) => lacks(node, name)).map(hostnameOf);
    if (hostnames.length === 0) return [];
    const more = hostnames.length > hostnamesMax ? ` and ${hostnames.length - hostnamesMax} more nodes` : "";
    const where = `${hostnames.sort().slice(0, hostnamesMax).join(", ")}${more}`;
    return [`Resources.${field} has no effect on ${where}: ${cause}; ${fix}`];
  });
}

/** The memory limit that applies to a task on that node; 0 if there is none. */
export function enforcedMemoryLimit({ Resources }: TaskSpec, node: Pick<Node, "description"> | undefined): number {
  return node !== undefined && lacks(node, "memory") ? 0 : (Resources?.Limits?.MemoryBytes ?? 0);
}
