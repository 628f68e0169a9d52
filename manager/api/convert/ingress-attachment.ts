import type { View } from "../../../model/cluster/view.ts";
import type { NetworkAttachment, Task } from "../../../model/task/task.ts";

/** Returns the `ingress` attachment to report for a task, if any. */
export type IngressLookup = (task: Task) => NetworkAttachment | undefined;

/**
 * Prometheus creates targets only for tasks with an address, so a task that is reachable only through the routing mesh
 * reports its mesh address on `ingress`. Tasks with another address do not, because proxies such as Traefik may pick
 * any of a task's addresses.
 */
export function createIngressLookup(view: View): IngressLookup {
  const ingress = [...view.networks()].find(({ kind, removedAt }) => kind === "ingress" && removedAt === undefined);
  return ({ serviceId, gatewayAddress, attachments }) => {
    if (ingress === undefined || gatewayAddress === undefined || attachments.length > 0) return undefined;
    const isPublished = view.service(serviceId)?.endpoint.ports.some(({ PublishMode }) => PublishMode === "ingress");
    return isPublished === true ? { networkId: ingress.id, address: `${gatewayAddress}/24`, aliases: [] } : undefined;
  };
}
