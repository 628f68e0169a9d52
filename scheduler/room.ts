import { type Ask, addressesPerNode } from "./filter.ts";
import { freeOn } from "./free.ts";
import type { Host } from "./host.ts";

/**
 * Returns how many more of a group's tasks fit on a host according to the load-dependent filters. Negative if the host
 * exceeds the per-node maximum.
 */
export function roomFor(ask: Ask, host: Host): number {
  const { demand, spec } = ask;
  const { node, load } = host;
  const free = freeOn(host);
  const max = spec.Placement?.MaxReplicas ?? 0;
  const rooms = [
    share(free.nanoCpus, demand.nanoCpus),
    share(free.memoryBytes, demand.memoryBytes),
    ...[...demand.generic].map(([kind, asked]) => share(free.generic(kind), asked)),
    // Each named resource exists only once per node.
    ...demand.names.map((name) => (free.named(name) === "free" ? 1 : 0)),
    // Two tasks with the same host port cannot share a node.
    ...demand.hostPorts.map((port) => (load.ports.has(port) ? 0 : 1)),
    roomBeside(ask, host),
    addressesPerNode - load.held,
  ];
  const room = Math.max(0, Math.min(...rooms));
  return max === 0 ? room : Math.min(room, max - ask.ofService(node.id));
}

function share(free: number, asked: number): number {
  return asked <= 0 ? Number.POSITIVE_INFINITY : Math.floor(free / asked);
}

/**
 * Returns the capacity under anti-affinity: 0 if a conflicting task is on the node, and 1 if the service conflicts with
 * itself.
 */
function roomBeside({ neighbours, ofService }: Ask, { node }: Host): number {
  if (neighbours?.apart.some((other) => other.placedOn(node.id) > 0) === true) return 0;
  if (neighbours?.isApartFromItself === true) return ofService(node.id) > 0 ? 0 : 1;
  return Number.POSITIVE_INFINITY;
}
