import type { View } from "../../model/cluster/view.ts";
import type { NetworkAttachment, Task } from "../../model/task/task.ts";

/** Finds the attachment to `ingress` that clients see for a task; undefined if they see none. */
export type IngressLookup = (task: Task) => NetworkAttachment | undefined;

/**
 * Prometheus makes a target only for a task with an address, so a task that is reached through the routing mesh alone shows its mesh address
 * on `ingress`. Tasks with another address do not: proxies such as Traefik take any of a task's addresses.
 */
export function createIngressLookup(view: View): IngressLookup {
  const ingress = [...view.networks()].find(({ kind, removedAt }) => kind === "ingress" && removedAt === undefined);
  return ({ serviceId, gatewayAddress, attachments }) => {
    if (ingress === undefined || gatewayAddress === undefined || attachments.length > 0) return undefined;
    const isPublished = view.service(serviceId)?.endpoint.ports.some(({ PublishMode }) => PublishMode === "ingress");
    return isPublished === true ? { networkId: ingress.id, address: `${gatewayAddress}/24`, aliases: [] } : undefined;
  };
}
