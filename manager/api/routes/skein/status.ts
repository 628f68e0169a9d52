import { asObject } from "../../../../base/json.ts";
import { type ApiResponse, type Call, json } from "../../call.ts";
import { tryCluster } from "../../forwarding/try-cluster.ts";
import type { LocalContext, LocalRoute } from "../../local-route.ts";

/** `GET /skein/v1/status`: returns this node's status and, if the leader is reachable, the status of the managers. */
export function statusRoutes(): readonly LocalRoute[] {
  return [{ method: "GET", path: "/skein/v1/status", role: "view", handle: getStatus }];
}

async function getStatus(context: LocalContext, call: Call): Promise<ApiResponse> {
  await context.node.waitUntilSettled();
  const { local, role, error, nodeId, nodeAddress, controlAvailable, clusterId } = context.node.state();
  const node = {
    Version: context.version,
    State: local,
    Role: role ?? null,
    NodeID: nodeId ?? "",
    NodeAddr: nodeAddress ?? "",
    ClusterID: clusterId ?? "",
    ControlAvailable: controlAvailable,
    Error: error ?? "",
  };
  if (role !== "manager") return json(200, { Node: node });
  const cluster = await tryCluster(context, call);
  const problem =
    cluster.status === 200
      ? { Cluster: asObject(cluster.value) }
      : { ClusterError: asObject(cluster.value)["message"] };
  return json(200, { Node: node, ...problem });
}
