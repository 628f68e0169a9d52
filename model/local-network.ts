import type { Network } from "./network.ts";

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
