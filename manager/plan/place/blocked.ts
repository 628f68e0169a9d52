import type { Network } from "../../../model/network/network.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { BlockedReason, Task } from "../../../model/task/task.ts";

/**
 * The task with the reason why it waits. The row stays as it is if it says so already, even if a former version wrote
 * it.
 */
export function withBlocked(task: Task, blocked: BlockedReason): Task {
  const { status } = task;
  const isSaid = status.error === blocked.error && (status.blocked === undefined || isSame(status.blocked, blocked));
  return isSaid ? task : { ...task, status: { ...status, error: blocked.error, blocked } };
}

/** Whether a task waits because of this filter on at least one node. */
export function isKeptOffBy(filter: keyof typeof formerTexts, { status }: Task): boolean {
  const { error, blocked } = status;
  if (error === undefined) return false;
  if (blocked?.error !== error) return error.includes(formerTexts[filter]);
  return blocked.kind === "noNode" && blocked.filters.includes(filter);
}

/** Whether a task waits for an address on this network. */
export function lacksAddressOn({ id, spec }: Network, { status }: Task): boolean {
  const { error, blocked } = status;
  if (error === undefined) return false;
  if (blocked?.error !== error) return error === `${formerNetworkText}${spec.Name}`;
  return blocked.kind === "networkFull" && blocked.networkId === id;
}

/*
 * Former versions did not write `blocked`: their rows are recognized by these texts, which never change. The texts that
 * users see today are elsewhere and may change.
 */
const formerTexts = {
  hostPort: "host-mode port already in use",
  maxReplicas: "max replicas per node limit exceed",
  address: "no task address left",
} as const;
const formerNetworkText = "no address left on network ";
