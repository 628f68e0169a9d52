import type { NodeId } from "../model/shared/id.ts";
import { countGenericResources, getResourceNames } from "./generic-resources.ts";
import type { Host } from "./host.ts";
import type { Demand } from "./load.ts";

/** The resources that a predecessor releases on its node before the new task starts. */
export interface ReleasedResources {
  readonly node: NodeId;
  readonly demand: Demand;
  /** The named resources that the predecessor holds. */
  readonly names: readonly string[];
}

/** A host's free resources. Values are negative if the host is overcommitted. */
export interface FreeResources {
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  generic(kind: string): number;
  /** Returns the state of a named resource such as "GPU=UUID1". */
  named(name: string): "free" | "taken" | "absent";
}

/** Returns the resources that are available to a task, including the resources that its predecessor releases. */
export function getFreeResources({ node, load }: Host, released?: ReleasedResources): FreeResources {
  const { nanoCpus = 0, memoryBytes = 0, genericResources = [] } = node.description ?? {};
  const isReleasedHere = released?.node === node.id;
  const releasedDemand = isReleasedHere ? released.demand : undefined;
  return {
    nanoCpus: nanoCpus - load.nanoCpus + (releasedDemand?.nanoCpus ?? 0),
    memoryBytes: memoryBytes - load.memoryBytes + (releasedDemand?.memoryBytes ?? 0),
    generic: (kind) => {
      const offered = countGenericResources(genericResources).get(kind) ?? 0;
      return offered - (load.generic.get(kind) ?? 0) + (releasedDemand?.generic.get(kind) ?? 0);
    },
    named: (name) => {
      if (!getResourceNames(genericResources).includes(name)) return "absent";
      return (load.names.get(name) ?? 0) > Number(isReleasedHere && released.names.includes(name)) ? "taken" : "free";
    },
  };
}

/** Whether a host-mode port is held by a task other than the predecessor. */
export function isPortTaken(port: string, { node, load }: Host, released?: ReleasedResources): boolean {
  const own = released?.node === node.id && released.demand.hostPorts.includes(port) ? 1 : 0;
  return (load.ports.get(port) ?? 0) > own;
}
