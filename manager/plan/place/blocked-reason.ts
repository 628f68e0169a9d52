import type { Network } from "../../../model/network/network.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { BlockedReason, FilterName, Task } from "../../../model/task/task.ts";

/** Returns the task with a status that explains why it is pending, or the same object if it already has that status. */
export function withBlockedReason(task: Task, { error, ...blocked }: BlockedReason & { readonly error: string }): Task {
  const { status } = task;
  const isUnchanged = status.error === error && isSame(status.blocked, blocked);
  return isUnchanged ? task : { ...task, status: { ...status, error, blocked } };
}

/** Whether this filter rejected the pending task on at least one node. */
export function isRejectedBy(filter: FilterName, { status: { blocked } }: Task): boolean {
  return blocked?.kind === "noNode" && blocked.filters.includes(filter);
}

/** Whether a task waits for an address on this network. */
export function lacksAddressOn({ id }: Network, { status: { blocked } }: Task): boolean {
  return blocked?.kind === "networkFull" && blocked.networkId === id;
}
