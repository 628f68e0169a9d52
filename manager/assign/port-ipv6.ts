import type { View } from "../../model/cluster/view.ts";
import { getServingService } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import { asId } from "../../model/shared/id.ts";
import type { PortItem } from "../../model/task/assignment.ts";
import type { Task } from "../../model/task/task.ts";
import { getNetworks } from "../store/index.ts";

/** Whether the routing mesh can reach the task over IPv6. */
export function hasIpv6(view: View, { attachments }: Task): boolean {
  return canRouteIpv6(
    view,
    attachments.map(({ networkId }) => networkId),
  );
}

/**
 * Determines whether the kernel routes the service's ports directly to its tasks over IPv6. The function checks both
 * the spec and the tasks, so that the result does not change when no task is ready. Nodes can then keep routing open
 * connections.
 */
export function getDirectIpv6(
  view: View,
  service: Service | undefined,
  tasks: readonly Task[],
): Pick<PortItem, "ipv6"> {
  const isRequested =
    service !== undefined &&
    canRouteIpv6(
      view,
      getNetworks(getServingService(service)).map(({ Target }) => Target),
    );
  return isRequested || tasks.some((task) => hasIpv6(view, task)) ? { ipv6: "direct" } : {};
}

/**
 * Whether traffic to a task on these networks can be routed over IPv6. False if any of the networks uses a Docker
 * Engine driver. That network would provide the task's default route, and replies would bypass the routing mesh.
 */
function canRouteIpv6(view: View, networkIds: readonly string[]): boolean {
  const nonInternalNetworks = networkIds
    .flatMap((id) => view.network(asId(id)) ?? [])
    .filter(({ spec }) => !spec.Internal);
  return (
    nonInternalNetworks.some(({ ipv6 }) => ipv6 !== undefined) && nonInternalNetworks.every(({ vni }) => vni !== 0)
  );
}
