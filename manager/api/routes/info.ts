import type * as answer from "../../../model/api/responses.ts";
import { mayBeDrill } from "../../../model/cluster/generation.ts";
import { formatConditions } from "../../../model/node/condition-message.ts";
import { getHostname } from "../../../model/node/description.ts";
import { getDisabledControllers } from "../../../model/service/unsupported-limits.ts";
import { findTwoManagersAdvice } from "../../problems/quorum-problem.ts";
import type { ReadBackend } from "../backend.ts";
import { type ApiResponse, type ClusterRoute, json, readRoute } from "../call.ts";
import { buildResponse } from "../convert/meta.ts";
import { convertCluster } from "../convert/swarm.ts";

/** Routes for the cluster-wide part of `/info` and `/skein/v1/status`. */
export function infoRoutes(): readonly ClusterRoute[] {
  return [readRoute("/info", "view", getClusterInfo), readRoute("/skein/v1/status", "view", getClusterStatus)];
}

const twoManagersWarning =
  "WARNING: Running Swarm in a two-manager configuration. This configuration provides\n" +
  "         no fault tolerance, and poses a high risk to lose control over the cluster.\n" +
  "         Refer to https://docs.docker.com/engine/swarm/admin_guide/ to configure the\n" +
  "         Swarm for fault-tolerance.";

/** The maximum number of node warnings in `/info`. `skein doctor` shows all warnings. */
const maxNodeWarnings = 20;

const suspendedSchedulesWarning =
  'WARNING: Scheduled jobs, backups and certificate orders are suspended, because the cluster was restored from a backup. Unless this is a drill, run "skein swarm resume".';

const unconfirmedRestoreWarning =
  'WARNING: The cluster was restored from a backup, and does not replace a previous manager that returns. Unless this is a drill, run "skein swarm resume".';

async function getClusterInfo(manager: ReadBackend): Promise<ApiResponse> {
  const view = manager.view();
  const cluster = view.cluster();
  const nodes = [...view.nodes()];
  const managers = nodes.filter((node) => node.spec.Role === "manager").length;
  const conditionWarnings = nodes.flatMap((node) =>
    formatConditions(node).map((message) => `WARNING: node ${getHostname(node)}: ${message}`),
  );
  const controllerWarnings = nodes.flatMap((node) =>
    getDisabledControllers(node).map(({ cause, fix }) => `WARNING: node ${getHostname(node)}: ${cause}; ${fix}`),
  );
  const warnings = [
    ...(findTwoManagersAdvice(nodes) !== undefined ? [twoManagersWarning] : []),
    ...(cluster !== undefined && mayBeDrill(cluster)
      ? [cluster.schedulesSuspendedAt === undefined ? unconfirmedRestoreWarning : suspendedSchedulesWarning]
      : []),
    ...[...conditionWarnings, ...controllerWarnings].slice(0, maxNodeWarnings),
  ];
  const info = buildResponse<answer.ClusterInfo>({
    Nodes: nodes.length,
    Managers: managers,
    Cluster: cluster && convertCluster(cluster, nodes),
    Warnings: warnings.length > 0 ? warnings : undefined,
  });
  return json(200, info);
}

async function getClusterStatus(manager: ReadBackend): Promise<ApiResponse> {
  const states = manager.managerStates();
  const nodes = [...manager.view().nodes()];
  return json(200, {
    Nodes: nodes.length,
    ReadyNodes: nodes.filter((node) => node.status.state === "ready").length,
    Managers: nodes.flatMap((node) => {
      const state = states.get(node.id);
      if (node.manager === undefined) return [];
      return [
        {
          NodeID: node.id,
          Hostname: getHostname(node),
          Address: node.manager.address,
          Leader: state?.leader ?? false,
          Reachable: state?.reachable ?? false,
          ...(node.manager.isNonVoter && { NonVoter: true }),
        },
      ];
    }),
  });
}
