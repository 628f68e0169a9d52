import type { NodeId } from "../model/shared/id.ts";
import type { Host } from "./host.ts";

/** Counts another service's live, assigned tasks per node. */
export interface TaskCounter {
  placedOn(node: NodeId): number;
}

/** The affinity rules of a service, with service names resolved to their task counts. */
export interface AffinityRules {
  readonly together: readonly TaskCounter[];
  /**
   * The services whose nodes must be avoided. Includes services that have an anti-affinity rule against this service.
   */
  readonly apart: readonly TaskCounter[];
  /** True if two tasks of this service must not share a node. */
  readonly isApartFromItself: boolean;
  readonly prefers: readonly { readonly neighbour: TaskCounter; readonly isTogether: boolean }[];
  readonly byReserved: boolean;
}

/** Counts the affinity preferences that a node does not satisfy. */
export function countUnmetPreferences({ prefers }: AffinityRules, node: NodeId): number {
  return prefers.filter(({ neighbour, isTogether }) => neighbour.placedOn(node) > 0 !== isTogether).length;
}

/** Returns the larger of the reserved CPU fraction and the reserved memory fraction. */
export function getReservedFraction({ node, load }: Host): number {
  const { nanoCpus = 0, memoryBytes = 0 } = node.description ?? {};
  return Math.max(getFraction(load.nanoCpus, nanoCpus), getFraction(load.memoryBytes, memoryBytes));
}

function getFraction(reserved: number, offered: number): number {
  return reserved === 0 ? 0 : reserved / Math.max(1, offered);
}
