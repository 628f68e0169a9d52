import { addToCount } from "../base/collections.ts";
import type { GenericResource, PortConfig, TaskSpec } from "../model/service/spec.ts";
import { isLive, isTerminal, type Task } from "../model/task/task.ts";
import { countGenericResources, type GenericDemand, getResourceNames } from "./generic-resources.ts";

/** The resources that a task takes from its node. Only reservations are counted. Limits are ignored. */
export interface Demand extends GenericDemand {
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  /** Fixed host-mode ports, such as "tcp/8080". */
  readonly hostPorts: readonly string[];
}

/** The combined demand of all tasks on a node. */
export class Load {
  /** The number of tasks that should be running. Used for ranking. */
  wanted = 0;
  /** The number of non-terminal tasks. Each holds a mesh address. */
  held = 0;
  nanoCpus = 0;
  memoryBytes = 0;
  readonly generic = new Map<string, number>();
  /** The named resources that tasks hold. */
  readonly names = new Map<string, number>();
  /** The number of tasks that hold each host-mode port. */
  readonly ports = new Map<string, number>();

  add(task: Task): void {
    this.#countTask(task, 1);
  }

  /** Subtracts a task from the load. Must be called with the same version of the task that was added. */
  remove(task: Task): void {
    this.#countTask(task, -1);
  }

  /**
   * Adjusts the load for a successor that starts only after its predecessor stops. For ranking, only the successor is
   * counted. If both tasks are on this node, together they reserve only the larger of their two demands.
   */
  pair(predecessor: Task, colocated: Task | undefined, by: 1 | -1): void {
    if (isLive(predecessor)) this.wanted -= by;
    if (colocated === undefined || !holdsResources(predecessor)) return;
    const demand = getDemand(colocated.spec, []);
    this.#reserve(demand, -by);
    this.#reserve(getExcessDemand(demand, getDemand(predecessor.spec, [])), by);
  }

  /** Counts a demand for which the node has no task yet. */
  reserve(demand: Demand, by: 1 | -1): void {
    this.#reserve(demand, by);
    for (const port of demand.hostPorts) addToCount(this.ports, port, by);
  }

  #countTask(task: Task, by: 1 | -1): void {
    if (isLive(task)) this.wanted += by;
    if (isTerminal(task)) return;
    this.held += by;
    if (!holdsResources(task)) return;
    const demand = getDemand(task.spec, task.ports);
    this.#reserve(demand, by);
    for (const name of getResourceNames(task.genericResources)) addToCount(this.names, name, by);
    for (const port of demand.hostPorts) addToCount(this.ports, port, by);
  }

  #reserve({ nanoCpus, memoryBytes, generic }: ResourceAmounts, by: number): void {
    this.nanoCpus += by * nanoCpus;
    this.memoryBytes += by * memoryBytes;
    for (const [kind, count] of generic) addToCount(this.generic, kind, by * count);
  }
}

/**
 * Whether a task holds resources and ports. False for a task that was stopped before it started, because that task
 * holds only its address while it waits to terminate.
 */
export function holdsResources(task: Task): boolean {
  return !isTerminal(task) && task.neverStarted !== true;
}

/** Amounts of reserved node resources. */
export type ResourceAmounts = Pick<Demand, "nanoCpus" | "memoryBytes" | "generic">;

/** Returns the additional resources that a task needs beyond what its predecessor releases. */
export function getExcessDemand(demand: ResourceAmounts, other: ResourceAmounts): ResourceAmounts {
  const generic = [...demand.generic].map(([kind, count]) => [kind, count - (other.generic.get(kind) ?? 0)] as const);
  return {
    nanoCpus: Math.max(0, demand.nanoCpus - other.nanoCpus),
    memoryBytes: Math.max(0, demand.memoryBytes - other.memoryBytes),
    generic: new Map(generic.filter(([, count]) => count > 0)),
  };
}

export function getDemand(spec: TaskSpec, ports: readonly PortConfig[]): Demand {
  const reservations = spec.Resources?.Reservations;
  const resources = reservations?.GenericResources;
  const { generic, names } = resources === undefined ? noGenericDemand : getGenericDemand(resources);
  return {
    nanoCpus: reservations?.NanoCPUs ?? 0,
    memoryBytes: reservations?.MemoryBytes ?? 0,
    generic,
    names,
    hostPorts: ports.length === 0 ? noPorts : getHostPorts(ports),
  };
}

function getGenericDemand(resources: readonly GenericResource[]): GenericDemand {
  return { generic: countGenericResources(resources), names: getResourceNames(resources) };
}

const noGenericDemand: GenericDemand = { generic: new Map(), names: [] };
const noPorts: readonly string[] = [];

export function getHostPorts(ports: readonly PortConfig[]): readonly string[] {
  return ports
    .filter((port) => port.PublishMode === "host" && (port.PublishedPort ?? 0) > 0)
    .map((port) => `${port.Protocol}/${port.PublishedPort}`);
}
