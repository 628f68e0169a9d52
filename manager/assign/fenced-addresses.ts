import type { NodeId } from "../../model/shared/id.ts";
import { stripPrefixLength } from "../../model/shared/ipv4.ts";
import type { TaskAddress } from "../../model/task/assignment.ts";
import { compareByAge, type Task } from "../../model/task/task.ts";
import type { IndexedView } from "../store/reads.ts";

/** Returns the addresses of the node's abandoned tasks. */
export function listFencedAddresses(view: IndexedView, nodeId: NodeId): readonly TaskAddress[] {
  return view
    .tasksOfNode(nodeId)
    .filter(({ isAbandoned }) => isAbandoned === true)
    .sort(compareByAge)
    .flatMap(listTaskAddresses);
}

export function listTaskAddresses({ gatewayAddress = "", attachments }: Task): readonly TaskAddress[] {
  return [
    { address: gatewayAddress },
    ...attachments.map(({ networkId, address }) => ({ networkId, address: stripPrefixLength(address) })),
  ].filter(({ address }) => address !== "");
}
