import type * as answer from "../../../../model/api/responses.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { getMinAvailable, minAvailableLabel } from "../../../../model/labels/min-available.ts";
import { formatStatusMessage } from "../../../../model/node/condition-message.ts";
import { getHostname } from "../../../../model/node/description.ts";
import type { ServiceOutage } from "../../../../model/node/outage.ts";
import type { NodeId, ServiceId } from "../../../../model/shared/id.ts";
import { isLive } from "../../../../model/task/task.ts";
import { loadManagerFeatures } from "../../../features/registry.ts";
import type { ManagerBackend } from "../../backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json } from "../../call.ts";
import { parseStrictBoolean } from "../../http/query.ts";
import { findNode } from "../../rows.ts";

/**
 * `GET /skein/v1/nodes/{id}/outage`: predicts the effect on tasks and quorum if the node failed or, with `drain=true`,
 * were drained. With `dns=true`, it also resolves the hosts of HTTP routes, which can take seconds.
 */
export function outageRoutes(): readonly ClusterRoute[] {
  return [{ method: "GET", path: "/skein/v1/nodes/:id/outage", role: "admin", handle: getNodeOutage }];
}

async function getNodeOutage(manager: ManagerBackend, { params, query }: Call): Promise<ApiResponse> {
  const isDrain = parseStrictBoolean(query, "drain");
  const checksDns = parseStrictBoolean(query, "dns");
  const view = manager.view();
  const node = findNode(view, params["id"] ?? "");
  const states = manager.managerStates();
  const voters = [...states.keys()].filter((id) => view.node(id)?.manager?.isNonVoter !== true);
  const remainingVoterCount = voters.filter((id) => id !== node.id && states.get(id)?.reachable).length;
  const unhealthyManagers = [...view.nodes()]
    .filter(({ id }) => id !== node.id && states.get(id)?.reachable === false)
    .map((other) => `${getHostname(other)}: ${formatStatusMessage(other) || "unreachable"}`);
  const outage: answer.Outage = {
    NodeID: node.id,
    Hostname: getHostname(node),
    ...(isDrain && { Drain: true }),
    KeepsMajority: isDrain || !voters.includes(node.id) || remainingVoterCount * 2 > voters.length,
    ...(unhealthyManagers.length > 0 && { UnhealthyManagers: unhealthyManagers }),
    Services: manager
      .outage(node.id, isDrain ? "drain" : "failure")
      .map((service) => convertOutage(service, view, node.id)),
  };
  if (!checksDns) return json(200, outage);
  const warnings = await Promise.all(
    (await loadManagerFeatures()).map(async ({ listOutageWarnings }) => listOutageWarnings?.(view, node) ?? []),
  );
  const successor = [...view.nodes()].find((other) => other.manager?.isNonVoter === true && other.id !== node.id);
  const recovery =
    successor === undefined || outage.KeepsMajority
      ? []
      : [`you would have to run "skein swarm failover" on ${getHostname(successor)} to make it the leader`];
  return json(200, { ...outage, Warnings: [...recovery, ...warnings.flat()] } satisfies answer.Outage);
}

function convertOutage(
  { serviceId, tasks, moves, reasons }: ServiceOutage,
  view: View,
  nodeId: NodeId,
): answer.ServiceOutage {
  return {
    ServiceID: serviceId,
    ServiceName: view.service(serviceId)?.spec.Name ?? "",
    Tasks: tasks,
    Moves: [...moves]
      .map(([id, moved]) => {
        const node = view.node(id);
        return { NodeID: id, Hostname: node === undefined ? "" : getHostname(node), Tasks: moved };
      })
      .sort((left, right) => (left.Hostname < right.Hostname ? -1 : 1)),
    Reasons: reasons,
    ...(keepsMemberMajority(view, serviceId, nodeId) && { KeepsMemberMajority: true }),
  };
}

/** Members that all share one node cannot stay available during its reboot, so they must not block that reboot. */
function keepsMemberMajority(view: View, serviceId: ServiceId, nodeId: NodeId): boolean {
  const spec = view.service(serviceId)?.spec;
  if (spec === undefined || spec.Labels[minAvailableLabel] !== undefined || getMinAvailable(spec) === 0) return false;
  return [...view.tasksOfService(serviceId)].some((task) => isLive(task) && (task.nodeId ?? nodeId) !== nodeId);
}
