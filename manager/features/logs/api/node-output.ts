import type { HealthOutputResponse, NodeLogResponse } from "../../../../model/api/log-responses.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import { daemonLogQuery, healthOutputQuery } from "../../../../model/parse/node-queries.ts";
import { badRequest, precondition } from "../../../../model/shared/error.ts";
import { isUnhealthyError } from "../../../../model/shared/unhealthy.ts";
import { redactOutput } from "../../../../model/task/redact-output.ts";
import { getClusterView } from "../../../api/authz/cluster-view.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json } from "../../../api/call.ts";
import { parseLogTime, parseTail } from "../../../api/routes/log.ts";
import { findNode, findTask } from "../../../api/rows.ts";
import { parseSearch } from "./query.ts";

export function nodeOutputRoutes(): readonly ClusterRoute[] {
  return [
    // skeind's log names the tasks of all stacks, and the users whose requests were denied.
    { method: "GET", path: "/skein/v1/nodes/:id/logs", role: "admin", handle: getNodeLog },
    { method: "GET", path: "/skein/v1/tasks/:id/health", role: "view", handle: getHealthOutput },
  ];
}

async function getNodeLog(manager: ManagerBackend, { params, query, signal }: Call): Promise<ApiResponse> {
  const [tail, after] = [parseTail(query), query.get("after") ?? "0"];
  if (!/^\d{1,16}$/.test(after)) throw badRequest('"after" must be the Cursor of an earlier response');
  const since = Number(parseLogTime(query, "since")) * 1_000;
  const request = { after: Number(after), since, ...(tail !== "all" && { tail: Number(tail) }), ...parseSearch(query) };
  const { id } = findNode(manager.view(), params["id"] ?? "");
  const client = manager.queryClientOf(id);
  if (!daemonLogQuery.isSupportedBy(client)) {
    throw precondition(
      `node ${getNodeName(manager.view(), id)} is not connected to the leader: run "journalctl -u skeind" on that node`,
    );
  }
  const { lines, cursor } = await daemonLogQuery.send(client, request, signal);
  return json(200, { Lines: lines, Cursor: String(cursor) } satisfies NodeLogResponse);
}

async function getHealthOutput(manager: ManagerBackend, { params, signal }: Call): Promise<ApiResponse> {
  const task = findTask(manager.view(), params["id"] ?? "");
  const { id, nodeId, status } = task;
  // A check also fails while the application is starting, but then its output does not explain a crash.
  if (nodeId === undefined || !isUnhealthyError(status.error))
    return json(200, { Output: "" } satisfies HealthOutputResponse);
  const client = manager.queryClientOf(nodeId);
  if (!healthOutputQuery.isSupportedBy(client)) {
    throw precondition(`node ${getNodeName(manager.view(), nodeId)} is not connected to the leader`);
  }
  const output = await healthOutputQuery.send(client, id, signal);
  const view = getClusterView(manager);
  return json(200, { Output: redactOutput(view, view.task(id) ?? task, output) } satisfies HealthOutputResponse);
}
