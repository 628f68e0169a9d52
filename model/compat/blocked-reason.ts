// Compatibility: stored data up to 0.1.

import type { Network } from "../network/network.ts";
import { isSame } from "../service/spec-equality.ts";
import type { BlockedReason, Task } from "../task/task.ts";

/**
 * Returns a copy of the task with a status that explains why the task is pending. Returns the task unchanged if its
 * status already has that reason, even if the reason is in the format of an older version.
 */
export function withBlockedReason(task: Task, blocked: BlockedReason): Task {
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
 * These error strings must never change. Older versions did not write `status.blocked`, so their pending tasks are
 * recognized by these strings. Older versions also match these strings after a downgrade, so the current messages must
 * still contain them.
 */
const legacyErrors = {
  hostPort: "host-mode port already in use",
  maxReplicas: "max replicas per node limit exceed",
  address: "no task address left",
} as const;
const legacyNetworkError = "no address left on network ";
