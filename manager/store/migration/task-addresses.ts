import { omit } from "../../../base/collections.ts";
import { isTerminal, type Task } from "../../../model/task/task.ts";
import { addressKey } from "../index.ts";
import type { StateMigration } from "./migration.ts";

/**
 * Leaders up to 0.2 did not reserve the addresses of an abandoned task. All nodes reject traffic to those addresses, so
 * the task must give up each address that has a new owner.
 */
export const releaseReusedAddresses: StateMigration = (draft) => {
  const isOwner = (task: Task): boolean => task.isAbandoned !== true && !isTerminal(task);
  for (const task of [...draft.tasks()].filter(({ isAbandoned }) => isAbandoned === true)) {
    const attachments = task.attachments.filter(({ networkId, address }) => {
      const key = addressKey(networkId, address);
      return !draft.has("service", "address", key) && !draft.find("task", "address", key).some(isOwner);
    });
    const neighbours = task.nodeId === undefined ? [] : draft.tasksOfNode(task.nodeId);
    const isMeshReused = neighbours.some((other) => other.gatewayAddress === task.gatewayAddress && isOwner(other));
    if (isMeshReused || attachments.length < task.attachments.length)
      draft.put("task", { ...(isMeshReused ? omit(task, ["gatewayAddress"]) : task), attachments });
  }
};
