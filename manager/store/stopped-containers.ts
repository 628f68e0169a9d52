import type { NetworkId } from "../../base/id.ts";
import { isStoppedContainer, requestOption } from "../../model/task/standalone.ts";
import { isTerminal, type Task } from "../../model/task/task.ts";
import type { Draft } from "./draft.ts";

/*
 * A stopped standalone container keeps its addresses, because Docker Engine may restart the container without Skein.
 * The addresses are released only when they are needed elsewhere, and `docker start` then reattaches the container.
 */

/**
 * Containers attached by an older version lack the option that `docker start` uses to restore their aliases and static
 * addresses.
 */
export function isReleasable(draft: Draft, task: Task): boolean {
  const canReattach = (task.spec.Networks ?? []).every(({ DriverOpts }) => DriverOpts?.[requestOption] !== undefined);
  return !isTerminal(task) && isStoppedContainer(draft.service(task.serviceId), task) && canReattach;
}

/** Oldest first. */
export function findReleasable(draft: Draft, tasks: Iterable<Task>): readonly Task[] {
  return [...tasks]
    .filter((task) => isReleasable(draft, task))
    .sort((left, right) => left.meta.createdAt - right.meta.createdAt || (left.id < right.id ? -1 : 1));
}

/** Deletes the rows immediately, so that the same change can reassign the addresses. */
export function releaseContainer(draft: Draft, task: Task): void {
  draft.drop("task", task.id);
  draft.drop("service", task.serviceId);
}

/**
 * Frees one address on a full network. Returns false if no stopped container other than `spared` has an address there.
 */
export function releaseAddress(draft: Draft, networkId: NetworkId, spared?: Task): boolean {
  const oldest = findReleasable(draft, draft.find("task", "network", networkId)).find(({ id }) => id !== spared?.id);
  if (oldest !== undefined) releaseContainer(draft, oldest);
  return oldest !== undefined;
}
