import type { NetworkId } from "../../model/shared/id.ts";
import { isStoppedContainer, requestOption } from "../../model/task/standalone.ts";
import { isTerminal, type Task } from "../../model/task/task.ts";
import type { Draft } from "./draft.ts";

/*
 * A stopped standalone container keeps its addresses, because Docker Engine may restart the container without involving
 * Skein. The addresses are released only when they are needed elsewhere. In that case, `docker start` reattaches the
 * container.
 */

/** Whether the addresses of this stopped container may be released. */
export function isReleasable(draft: Draft, task: Task): boolean {
  return !isTerminal(task) && isStoppedContainer(draft.service(task.serviceId), task) && canReattach(task);
}

/** Returns the stopped containers whose addresses may be released, oldest first. */
export function findReleasableTasks(draft: Draft, tasks: Iterable<Task>): readonly Task[] {
  return [...tasks]
    .filter((task) => isReleasable(draft, task))
    .sort((left, right) => left.meta.createdAt - right.meta.createdAt || (left.id < right.id ? -1 : 1));
}

/**
 * Deletes the container's task and hidden service immediately, so that the same transaction can reassign its addresses.
 */
export function releaseContainer(draft: Draft, task: Task): void {
  draft.drop("task", task.id);
  draft.drop("service", task.serviceId);
}

/**
 * Frees one address on a full network by detaching the oldest stopped container. `excludedTask` is never detached.
 * Returns false if there is no container to detach.
 */
export function releaseAddress(draft: Draft, networkId: NetworkId, excludedTask?: Task): boolean {
  const oldest = findReleasableTasks(draft, draft.find("task", "network", networkId)).find(
    ({ id }) => id !== excludedTask?.id,
  );
  if (oldest !== undefined) releaseContainer(draft, oldest);
  return oldest !== undefined;
}

/** Without this option, `docker start` cannot restore the container's aliases and static addresses. */
function canReattach(task: Task): boolean {
  return (task.spec.Networks ?? []).every(({ DriverOpts }) => DriverOpts?.[requestOption] !== undefined);
}
