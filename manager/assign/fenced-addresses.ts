import type { NodeId } from "../../base/id.ts";
import { stripPrefixLength } from "../../base/ip/ipv4.ts";
import type { TaskAddress } from "../../model/task/assignment.ts";
import { compareByAge, isTerminal, type Task } from "../../model/task/task.ts";
import { addressKey } from "../store/index.ts";
import type { IndexedView } from "../store/reads.ts";

/**
 * Returns the addresses of the node's abandoned tasks. Leaders up to 0.2 did not reserve them, so an
 * address that has a new owner is left out.
 */
export function listFencedAddresses(view: IndexedView, nodeId: NodeId): readonly TaskAddress[] {
  const tasks = view.tasksOfNode(nodeId);
  const isOwner = (task: Task): boolean => task.isAbandoned !== true && !isTerminal(task);
  const isReused = ({ address, networkId }: TaskAddress): boolean => {
    if (networkId === undefined) return tasks.some((task) => task.gatewayAddress === address && isOwner(task));
    const key = addressKey(networkId, address);
    return view.has("service", "address", key) || view.find("task", "address", key).some(isOwner);
  };
  return tasks
    .filter(({ isAbandoned }) => isAbandoned === true)
    .sort(compareByAge)
    .flatMap(listTaskAddresses)
    .filter((fenced) => !isReused(fenced));
}

export function listTaskAddresses({ gatewayAddress = "", attachments }: Task): readonly TaskAddress[] {
  return [
    { address: gatewayAddress },
    ...attachments.map(({ networkId, address }) => ({ networkId, address: stripPrefixLength(address) })),
  ].filter(({ address }) => address !== "");
}
