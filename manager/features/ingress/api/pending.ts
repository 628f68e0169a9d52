import type { PendingProxy } from "../../../../model/api/route-responses.ts";
import { getHostname } from "../../../../model/node/description.ts";
import { proxyUpdateQuery } from "../../../../model/parse/node-queries.ts";
import type { Service } from "../../../../model/service/service.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { getRoutes } from "../../../store/routes.ts";
import { queryIngressNodes } from "./query-nodes.ts";

/**
 * Lists the proxies that still serve earlier routes of these services. Omits the nodes that do not reply, because a
 * failed node must not block a deploy. The status of a route names such a node once it is down.
 */
export async function listPendingProxies(
  manager: ManagerBackend,
  services: readonly Service[],
): Promise<readonly PendingProxy[]> {
  const versions = services.flatMap((service) =>
    getRoutes(service).length === 0 ? [] : [{ id: service.id, version: service.meta.version }],
  );
  if (versions.length === 0) return [];
  const { replies } = await queryIngressNodes(manager, async (client, signal) =>
    proxyUpdateQuery.isSupportedBy(client) ? proxyUpdateQuery.send(client, { services: versions }, signal) : undefined,
  );
  return replies.flatMap(({ node, reply }): readonly PendingProxy[] => {
    const proxy = { NodeID: node.id, Hostname: getHostname(node) };
    if (reply?.isFinished === false) return [proxy];
    return reply?.error === undefined ? [] : [{ ...proxy, Error: reply.error }];
  });
}
