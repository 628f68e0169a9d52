import { addressesPerNode, type Requirements } from "./filter.ts";
import { getFreeResources } from "./free-resources.ts";
import type { Host } from "./host.ts";

/**
 * Returns how many more tasks with these requirements fit on a host, according to the filters that depend on the load.
 * The result is negative if the host already exceeds the maximum number of replicas per node.
 */
export function getRemainingCapacity(requirements: Requirements, host: Host): number {
  const { demand, spec } = requirements;
  const { node, load } = host;
  const free = getFreeResources(host);
  const max = spec.Placement?.MaxReplicas ?? 0;
  const capacities = [
    countFittingTasks(free.nanoCpus, demand.nanoCpus),
    countFittingTasks(free.memoryBytes, demand.memoryBytes),
    ...[...demand.generic].map(([kind, requested]) => countFittingTasks(free.generic(kind), requested)),
    // Each named resource exists only once per node.
    ...demand.names.map((name) => (free.named(name) === "free" ? 1 : 0)),
    // Two tasks with the same host port cannot share a node.
    ...demand.hostPorts.map((port) => (load.ports.has(port) ? 0 : 1)),
    getAntiAffinityCapacity(requirements, host),
    addressesPerNode - load.held,
  ];
  const capacity = Math.max(0, Math.min(...capacities));
  return max === 0 ? capacity : Math.min(capacity, max - requirements.ofService(node.id));
}

function countFittingTasks(free: number, requested: number): number {
  return requested <= 0 ? Number.POSITIVE_INFINITY : Math.floor(free / requested);
}

/**
 * Returns how many more tasks the anti-affinity rules allow on the node. The result is 0 if the node runs a conflicting
 * task. The result is at most 1 if the service has anti-affinity with itself.
 */
function getAntiAffinityCapacity({ neighbours, ofService }: Requirements, { node }: Host): number {
  if (neighbours?.apart.some((other) => other.placedOn(node.id) > 0) === true) return 0;
  if (neighbours?.isApartFromItself === true) return ofService(node.id) > 0 ? 0 : 1;
  return Number.POSITIVE_INFINITY;
}
