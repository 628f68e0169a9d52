import { asId } from "../base/id.ts";
import type { Network } from "./network.ts";
import type { Node } from "./node.ts";
import type { TaskSpec } from "./service-spec.ts";
import type { View } from "./view.ts";

/** The engines' own drivers that a network of the swarm can have. Each node makes such a network for itself. */
export const localDrivers: readonly string[] = ["bridge", "ipvlan", "macvlan"];

/** Whether a task on the network can be on no other, and so has no way to the mesh: `host` and `none`. */
export function isExclusive(network: Network | undefined): boolean {
  return network?.kind === "predefined" && network.spec.Name !== "bridge";
}

/** Whether the managers give out the addresses on the network. Otherwise each engine does. */
export function hasManagedAddresses({ kind, subnet }: Network): boolean {
  return kind === "local" ? subnet !== "" : kind !== "predefined";
}

/** Whether a former version would get the task's networks wrong: it knows no local ones, and none beside `bridge`. */
export function needsLocalNetworks({ Networks = [] }: TaskSpec, view: View): boolean {
  const kinds = Networks.map(({ Target }) => view.network(asId(Target))?.kind);
  return kinds.includes("local") || (kinds.includes("predefined") && kinds.length > 1);
}

export function lacksLocalNetworks({ description }: Pick<Node, "description">): boolean {
  return description !== undefined && description.hasLocalNetworks !== true;
}
