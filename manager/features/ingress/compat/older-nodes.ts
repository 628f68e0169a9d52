import type { View } from "../../../../model/cluster/view.ts";
import { lacksCapability, listManagersWithout } from "../../../../model/compat/capabilities.ts";
import { ingressLabel } from "../../../../model/http/ingress-node.ts";
import type { HttpRoute } from "../../../../model/http/route.ts";
import { formatHostnames } from "../../../../model/node/description.ts";
import type { Node } from "../../../../model/node/node.ts";
import type { NodeRejection } from "../api/proxies.ts";

const olderNodeReason = `the node runs an older version of Skein that does not support the route's options, so it responds with status 403: upgrade the node, or set its label ${ingressLabel}=false`;

/**
 * Returns a rejection for each node that does not support the route's options. Such a node has joined or was downgraded
 * after the options were set, and cannot report them itself.
 */
export function listOlderNodeRejections(
  nodes: readonly Node[],
  id: string,
  route: HttpRoute,
): readonly NodeRejection[] {
  if (route.options === undefined) return [];
  return nodes
    .filter((node) => lacksCapability(node, "routeOptions"))
    .map((node) => ({ kind: "route", id, reason: olderNodeReason, node }));
}

/** Warns if a manager would serve no routes after it became the leader. */
export function listOlderManagerWarnings(view: View): readonly string[] {
  const managers = listManagersWithout(view.nodes(), "httpRoutes");
  if (managers.length === 0) return [];
  return [`routes are not served while the leader runs an older version: upgrade ${formatHostnames(managers)}`];
}
