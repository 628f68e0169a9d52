import type { View } from "../../../model/cluster/view.ts";
import type { NetworkAttachment, Task } from "../../../model/task/task.ts";

/** Returns the `ingress` attachment to report for a task, if any. */
export type IngressLookup = (task: Task) => NetworkAttachment | undefined;

/**
 * Returns a lookup that reports a task's mesh address as an attachment to `ingress`. Prometheus needs this attachment,
 * because it creates targets only for tasks that have an address.
 *
 * The attachment is omitted if the task already has an address on another network. Proxies such as Traefik may pick any
 * address of a task, and they must not pick the mesh address.
 */
export function createIngressLookup(view: View): IngressLookup {
  const ingress = [...view.networks()].find(({ kind, removedAt }) => kind === "ingress" && removedAt === undefined);
  return ({ serviceId, gatewayAddress, attachments }) => {
    if (ingress === undefined || gatewayAddress === undefined || attachments.length > 0) return undefined;
    const isPublished = view.service(serviceId)?.endpoint.ports.some(({ PublishMode }) => PublishMode === "ingress");
    return isPublished === true ? { networkId: ingress.id, address: `${gatewayAddress}/24`, aliases: [] } : undefined;
  };
}
