import type { View } from "../../../model/cluster/view.ts";

export type ManagerAddresses = readonly { readonly nodeId: string; readonly address: string }[];

/** The addresses of all managers, sorted by node id. */
export function getManagerAddresses(view: View): ManagerAddresses {
  return [...view.nodes()]
    .flatMap(({ id, manager }) => (manager === undefined ? [] : [{ nodeId: id, address: manager.address }]))
    .sort((left, right) => (left.nodeId < right.nodeId ? -1 : 1));
}
