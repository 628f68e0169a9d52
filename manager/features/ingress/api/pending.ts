import type { Instant } from "../../../../base/clock.ts";
import type { PendingProxy } from "../../../../model/api/route-responses.ts";
import { proxyPorts } from "../../../../model/http/claims.ts";
import { listIngressNodes } from "../../../../model/http/ingress-node.ts";
import { listLabeledRoutes, listWeakenedUrls } from "../../../../model/http/serving-route.ts";
import { getHostname } from "../../../../model/node/description.ts";
import type { Node } from "../../../../model/node/node.ts";
import { proxyUpdateQuery } from "../../../../model/parse/node-queries.ts";
import { getCurrentRevision, listRevisions } from "../../../../model/service/revision.ts";
import type { Service } from "../../../../model/service/service.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { getRoutes } from "../../../store/routes.ts";
import { queryIngressNodes } from "./query-nodes.ts";

/** A node may have lost its connection this long before it is marked as down. */
const detectionMs = 60_000;

/**
 * Lists the proxies that still serve earlier routes of these services. A failed node must not block a deploy, so a node
 * that does not reply is listed only if its proxy still accepts connections, and lacks a newer access restriction.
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
  const nodes = listIngressNodes(manager.view());
  const repliesById = new Map(replies.map(({ node, reply }) => [node.id, reply]));
  const isUnserved = replies.every(
    ({ node, reply }) => reply?.error !== undefined && node.description?.proxy?.error !== undefined,
  );
  const proxies = nodes.map(async (node): Promise<readonly PendingProxy[]> => {
    const [proxy, reply] = [{ NodeID: node.id, Hostname: getHostname(node) }, repliesById.get(node.id)];
    if (reply?.isFinished === false) return [proxy];
    if (repliesById.has(node.id) && reply?.error === undefined) return [];
    const since = (node.status.downSince ?? manager.now()) - detectionMs;
    const isExposed =
      node.description?.proxy?.error === undefined &&
      services.some((service) =>
        wasLessRestricted(service, reply ? Math.min(since, getCurrentRevision(service).at - 1) : since),
      ) &&
      (reply !== undefined || (await isResponding(manager, node)));
    if (reply?.error === undefined && !isExposed) return [];
    const error =
      reply?.error ??
      `skeind does not respond: start it, or block ports ${proxyPorts.http} and ${proxyPorts.https} on that node`;
    return [
      {
        ...proxy,
        Error: error,
        ...(isExposed && { IsExposed: true }),
        ...(isUnserved && reply && { IsUnserved: true }),
      },
    ];
  });
  return (await Promise.all(proxies)).flat();
}

/** Whether a spec that the service has had since this time admits more clients than its current spec. */
function wasLessRestricted(service: Service, since: Instant): boolean {
  const [revisions, current] = [listRevisions(service), listLabeledRoutes(service.spec.Labels)];
  const recent = revisions.slice(
    Math.max(
      0,
      revisions.findLastIndex(({ at }) => at <= since),
    ),
  );
  return recent.some(({ spec }) => listWeakenedUrls(current, listLabeledRoutes(spec.Labels), []).length > 0);
}

async function isResponding(manager: ManagerBackend, { status }: Node): Promise<boolean> {
  return (await Promise.all(Object.values(proxyPorts).map((port) => manager.probePort(status.address, port)))).includes(
    true,
  );
}
