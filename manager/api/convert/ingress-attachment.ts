import type { View } from "../../../model/cluster/view.ts";
import type { NetworkAttachment, Task } from "../../../model/task/task.ts";

/** Returns the `ingress` attachment to report for a task, if any. */
export type IngressLookup = (task: Task) => NetworkAttachment | undefined;

/**
 * Returns a lookup that reports a task's mesh address as an attachment to `ingress`, if the task is reachable only
 * through the routing mesh. Prometheus needs this, because it creates targets only for tasks with an address. Tasks
 * that have another address get no such attachment, because proxies such as Traefik may pick any of a task's addresses.
 */
export function createIngressLookup(view: View): IngressLookup {
  const ingress = [...view.networks()].find(({ kind, removedAt }) => kind === "ingress" && removedAt === undefined);
  return ({ serviceId, gatewayAddress, attachments }) => {
    if (ingress === undefined || gatewayAddress === undefined || attachments.length > 0) return undefined;
    const isPublished = view.service(serviceId)?.endpoint.ports.some(({ PublishMode }) => PublishMode === "ingress");
    return isPublished === true ? { networkId: ingress.id, address: `${gatewayAddress}/24`, aliases: [] } : undefined;
  };
}
