import type { TaskSpec } from "../service/spec.ts";

/** Label set on every container that a Skein worker manages. */
export const managedLabel = "skein.managed";
/**
 * Label on a standalone container attached to swarm networks. The value is the id of the task that represents the
 * container.
 */
export const attachmentLabel = "skein.attachment";
/**
 * Driver option for a container's endpoint on a network with outbound access. The value "false" means that another
 * network provides the default route, and this network is used only to reach Skein's DNS server. The value "override"
 * means that this network replaces another network's default route.
 */
export const defaultRouteOption = "skein.default-route";
/**
 * Driver option that marks an endpoint created by `docker network connect`. The endpoint's container may have been
 * created without Skein's DNS server, and its network namespace may already have nftables rules.
 */
export const connectedOption = "skein.connected";
/**
 * Driver option that marks an endpoint that was recreated after a running task lost its original endpoint. In that
 * case, the task's network namespace already has nftables rules.
 */
export const reconnectedOption = "skein.reconnected";
/**
 * Label that holds the ID of a standalone container. It is set in the spec of the task that represents the container.
 * The label is needed for containers that are connected to a network after their creation, because they have no Skein
 * labels of their own.
 */
export const containerLabel = "skein.container";

/** Returns the container id if the task was created by `docker network connect`. */
export function getConnectedContainerId({ Runtime, ContainerSpec }: TaskSpec): string | undefined {
  return Runtime === "attachment" ? ContainerSpec.Labels?.[containerLabel] : undefined;
}
