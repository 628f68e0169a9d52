import type { Network } from "../../../model/network/network.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { BlockedReason, Task } from "../../../model/task/task.ts";

/**
 * Returns the task with the reason why it is pending. Returns the same row if it already has that reason, even if an
 * older version wrote it.
 */
export function withBlocked(task: Task, blocked: BlockedReason): Task {
  const { status } = task;
  const isUnchanged =
    status.error === blocked.error && (status.blocked === undefined || isSame(status.blocked, blocked));
  return isUnchanged ? task : { ...task, status: { ...status, error: blocked.error, blocked } };
}

/** Whether this filter rejected the pending task on at least one node. */
export function isRejectedBy(filter: keyof typeof legacyErrors, { status }: Task): boolean {
  const { error, blocked } = status;
  if (error === undefined) return false;
  if (blocked?.error !== error) return error.includes(legacyErrors[filter]);
  return blocked.kind === "noNode" && blocked.filters.includes(filter);
}

/** Whether a task waits for an address on this network. */
export function lacksAddressOn({ id, spec }: Network, { status }: Task): boolean {
  const { error, blocked } = status;
  if (error === undefined) return false;
  if (blocked?.error !== error) return error === `${legacyNetworkError}${spec.Name}`;
  return blocked.kind === "networkFull" && blocked.networkId === id;
}

/*
 * Older versions did not write `blocked`, so their rows are recognized by these strings, which must never change. Those
 * versions also match them after a downgrade, so the current messages must still contain them.
 */
const legacyErrors = {
  hostPort: "host-mode port already in use",
  maxReplicas: "max replicas per node limit exceed",
  address: "no task address left",
} as const;
const legacyNetworkError = "no address left on network ";
