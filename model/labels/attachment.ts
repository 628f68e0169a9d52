import type { TaskSpec } from "../service/spec.ts";

/** Label set on every container that a Skein worker manages. */
export const managedLabel = "skein.managed";
/**
 * Label on a standalone container attached to swarm networks. The value is the id of the task that represents the
 * container.
 */
export const attachmentLabel = "skein.attachment";
/**
 * Driver option for a container's endpoint on a network that provides outbound access. With "false", another network
 * provides the default route, and this network is used only to reach Skein's DNS server. With "override", this network
 * replaces the default route of another network.
 */
export const defaultRouteOption = "skein.default-route";
/**
 * Driver option on endpoints created by `docker network connect`. Such a container may have been created without
 * Skein's DNS server, and its namespace may already have nftables rules.
 */
export const connectedOption = "skein.connected";
/**
 * Driver option on an endpoint that is created when a running task has lost its original endpoint. The task's network
 * namespace already has nftables rules.
 */
export const reconnectedOption = "skein.reconnected";
/**
 * Label in the spec of the task that represents a standalone container. The value is the container id. It is needed for
 * a container that was connected after creation, because such a container has no Skein labels.
 */
export const containerLabel = "skein.container";

/** Returns the container id if the task was created by `docker network connect`. */
export function getConnectedContainerId({ Runtime, ContainerSpec }: TaskSpec): string | undefined {
  return Runtime === "attachment" ? ContainerSpec.Labels?.[containerLabel] : undefined;
}
