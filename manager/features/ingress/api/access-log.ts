import type { AccessLogLine, AccessLogResponse } from "../../../../model/api/route-responses.ts";
import type { View } from "../../../../model/cluster/view.ts";
import type { AccessLogEntry, AccessLogRequest } from "../../../../model/http/node-status.ts";
import { getHostname, getNodeName } from "../../../../model/node/description.ts";
import type { Node } from "../../../../model/node/node.ts";
import { accessLogQuery } from "../../../../model/parse/node-queries.ts";
import { asId } from "../../../../model/shared/id.ts";
import type { Task } from "../../../../model/task/task.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { queryIngressNodes } from "./query-nodes.ts";

/**
 * Merges the newest access log entries of all ingress nodes. Entries are sorted by the time at which the request
 * finished, because a proxy logs a request when it finishes.
 */
export async function fetchAccessLog(manager: ManagerBackend, request: AccessLogRequest): Promise<AccessLogResponse> {
  const { replies, warnings } = await queryIngressNodes(manager, (client, signal) =>
    accessLogQuery.send(client, request, signal),
  );
  const prefix = `${request.serviceId}/`;
  const getEndTime = ({ entry }: { readonly entry: AccessLogEntry }): number => entry.time + entry.durationMs;
  const mergedEntries = replies
    .flatMap(({ node, reply }) => reply.map((entry) => ({ node, entry })))
    .filter(({ entry }) => entry.routeId.startsWith(prefix) && entry.time >= request.since)
    .sort((left, right) => getEndTime(left) - getEndTime(right));
  const newest = mergedEntries.slice(Math.max(0, mergedEntries.length - request.limit));
  const tasks = [...manager.view().tasksOfService(asId(request.serviceId))];
  const tasksByAddress = Map.groupBy(
    tasks.sort((left, right) => right.meta.createdAt - left.meta.createdAt),
    ({ gatewayAddress }) => gatewayAddress,
  );
  const Entries = newest.map(({ node, entry }) => {
    // Several tasks may have had this address over time. Choose the newest task that already existed when the request
    // was made.
    const candidates = entry.taskAddress === undefined ? undefined : tasksByAddress.get(entry.taskAddress);
    const task = candidates?.find(({ meta }) => meta.createdAt <= entry.time);
    return {
      ...convertEntry(node, entry, prefix),
      ...(task !== undefined && { TaskID: task.id, Task: nameTask(manager.view(), task) }),
    };
  });
  return { Entries, Warnings: warnings };
}

function convertEntry(node: Node, entry: AccessLogEntry, routeIdPrefix: string): AccessLogLine {
  return {
    Time: new Date(entry.time).toISOString(),
    NodeID: node.id,
    Node: getHostname(node),
    // The ID of a redirect route has the form "NAME/redirect", so drop the suffix.
    Route: entry.routeId.slice(routeIdPrefix.length).split("/")[0] ?? "",
    Client: entry.client,
    Method: entry.method,
    URL: entry.url,
    Status: entry.status,
    Bytes: entry.bytes,
    DurationMs: Math.max(0, entry.durationMs),
    Backend: entry.taskAddress ?? "",
    Task: "",
    Cause: entry.cause ?? "",
  };
}

function nameTask(view: View, { id, serviceName, slot, nodeId }: Task): string {
  const name = `${serviceName}.${slot}.${id.slice(0, 12)}`;
  return nodeId === undefined ? name : `${name}@${getNodeName(view, nodeId)}`;
}
