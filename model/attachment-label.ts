import type { TaskSpec } from "./service-spec.ts";

/** Label on every container that a worker of Skein watches. */
export const managedLabel = "skein.managed";
/** Label on a container that a user started by hand on networks of the swarm: the id of the task that stands for it. */
export const attachmentLabel = "skein.attachment";
/**
 * Driver option for a container's connection to a network that leads outside: "false" if another one of its networks
 * does so, and this one leads only to Skein's DNS server; "override" if this one takes the place of another one.
 */
export const defaultRouteOption = "skein.default-route";
/**
 * Driver option on connections that `docker network connect` has made. Such a container may have been created without
 * Skein's DNS server, and its namespace may have packet rules already.
 */
export const connectedOption = "skein.connected";
/** Driver option on a connection that restores a lost one of a running task, whose namespace already has nftables rules. */
export const reconnectedOption = "skein.reconnected";
/** Label in the spec of an attachment's task: the id of a container that was connected later, and so has no labels of Skein's. */
export const containerLabel = "skein.container";

/** The container that `docker network connect` has made this task for. */
export function connectedContainer({ Runtime, ContainerSpec }: TaskSpec): string | undefined {
  return Runtime === "attachment" ? ContainerSpec.Labels?.[containerLabel] : undefined;
}
