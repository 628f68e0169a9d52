// Compatibility: stored data up to 0.1.

import { getServingService } from "../release/hold.ts";
import type { Service } from "../service/service.ts";
import type { PortConfig } from "../service/spec.ts";
import { type PortBinding, requestOption } from "../task/standalone.ts";
import type { Task } from "../task/task.ts";

/**
 * Returns whether a standalone container is stopped, or undefined if that has never been reported. Older versions did
 * not report whether a container is running.
 */
export function readIsStopped(stored: Task, reported: boolean | undefined): boolean | undefined {
  return reported === undefined && stored.status.isStopped === undefined ? undefined : reported === true;
}

/** Returns the ports of a standalone container. For a container attached by an older version, they are in the spec. */
export function readBindings(service: Service): readonly PortBinding[] {
  return service.standalone?.bindings ?? (getServingService(service).spec.EndpointSpec?.Ports ?? []).map(toBinding);
}

function toBinding({ Protocol, TargetPort, PublishedPort = 0 }: PortConfig): PortBinding {
  return { Protocol, TargetPort, PublishedPort };
}

/**
 * False for a standalone container that an older version attached. Such a container lacks the option that
 * `docker start` needs to restore its aliases and static addresses.
 */
export function canReattach(task: Task): boolean {
  return (task.spec.Networks ?? []).every(({ DriverOpts }) => DriverOpts?.[requestOption] !== undefined);
}

/**
 * Whether the attachment of a container that cannot reattach may be deleted. That attachment is the only record of the
 * container's ports.
 */
export function hasNoPortsToLose(service: Service | undefined): boolean {
  return service?.standalone?.bindings.length === 0;
}
