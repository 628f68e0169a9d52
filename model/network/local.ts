import { asId } from "../../base/id.ts";
import type { View } from "../cluster/view.ts";
import type { Node } from "../node/node.ts";
import type { TaskSpec } from "../service/spec.ts";
import type { Network } from "./network.ts";

/** The built-in engine drivers that a swarm network can use. Each node creates its own instance of such a network. */
export const localDrivers: readonly string[] = ["bridge", "ipvlan", "macvlan"];

/**
 * Returns true for `host` and `none`. A task on these networks cannot join any other network, including the routing
 * mesh.
 */
export function isHostOrNoneNetwork(network: Network | undefined): boolean {
  return network?.kind === "predefined" && network.spec.Name !== "bridge";
}

/** Returns whether the managers allocate the network's addresses. Otherwise each engine allocates them. */
export function hasManagedAddresses({ kind, subnet }: Network): boolean {
  return kind === "local" ? subnet !== "" : kind !== "predefined";
}

/**
 * Returns whether the task uses networks that older Skein versions do not support: node-local networks (such as
 * macvlan), or `bridge` combined with another network.
 */
export function needsLocalNetworkSupport({ Networks = [] }: TaskSpec, view: View): boolean {
  const kinds = Networks.map(({ Target }) => view.network(asId(Target))?.kind);
  return kinds.includes("local") || (kinds.includes("predefined") && kinds.length > 1);
}

export function lacksLocalNetworkSupport({ description }: Pick<Node, "description">): boolean {
  return description !== undefined && description.hasLocalNetworks !== true;
}
