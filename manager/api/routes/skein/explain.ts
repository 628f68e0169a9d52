import type * as answer from "../../../../model/api/responses.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { formatConditions } from "../../../../model/node/condition-message.ts";
import type { NodePlacementResult } from "../../../../model/node/fit.ts";
import { isHeld } from "../../../../model/release/hold.ts";
import { features } from "../../../features/registry.ts";
import { findServiceProblems, sortBySeverity } from "../../../problems/problem.ts";
import { describeRestartLimits } from "../../../problems/task-problem.ts";
import type { ManagerBackend } from "../../backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json, readRoute } from "../../call.ts";
import { describeOperations } from "../../convert/operation.ts";
import { convertUpdate } from "../../convert/service.ts";
import { findService } from "../../rows.ts";

/**
 * `GET /skein/v1/services/{id}/explain`: reports which nodes could run the service's next task, and why other nodes
 * cannot. Features add their own fields, such as the state of HTTP routes.
 */
export function explainRoutes(): readonly ClusterRoute[] {
  return [{ method: "GET", path: "/skein/v1/services/:id/explain", role: "view", handle: explainService }];
}

async function explainService(manager: ManagerBackend, { params }: Call): Promise<ApiResponse> {
  const service = findService(manager.view(), params["id"] ?? "");
  const Nodes = manager.explain(service).map((result) => convertNodeResult(result, manager.view()));
  const Update = isHeld(service) ? convertUpdate(service) : undefined;
  const Operations = describeOperations(manager.view(), service);
  const RestartLimits = describeRestartLimits(manager.view(), service);
  const problems = sortBySeverity(findServiceProblems(manager.view(), service, manager.now()));
  const Failures = problems.flatMap(({ title, cause, task }) =>
    task === undefined ? [] : [{ Title: title, Cause: cause, TaskID: task }],
  );
  const explanation: answer.Explanation = {
    ServiceID: service.id,
    ServiceName: service.spec.Name,
    ...(Update !== undefined && { Update }),
    ...(Operations.length > 0 && { Operations }),
    ...(RestartLimits.length > 0 && { RestartLimits }),
    ...(Failures.length > 0 && { Failures }),
    Nodes,
  };
  const additions = features.map(({ explain }) => explain?.(manager.view(), service, manager.now()));
  const Warnings = [explanation, ...additions].flatMap((fields) => fields?.Warnings ?? []);
  return json(200, Object.assign(explanation, ...additions, Warnings.length > 0 ? { Warnings } : {}));
}

function convertNodeResult(
  { nodeId, hostname, tasks, reasons }: NodePlacementResult,
  view: View,
): answer.NodeEligibility {
  const node = view.node(nodeId);
  const Conditions = node === undefined ? [] : formatConditions(node);
  return {
    NodeID: nodeId,
    Hostname: hostname,
    Fits: reasons.length === 0,
    Tasks: tasks,
    Reasons: reasons,
    ...(Conditions.length > 0 && { Conditions }),
  };
}

/** `GET /skein/v1/services/{id}/operations`: lists what the service is doing or waiting for. */
export function operationRoutes(): readonly ClusterRoute[] {
  return [
    readRoute("/skein/v1/services/:id/operations", "view", async (rows, { params }) =>
      json(200, describeOperations(rows.view(), findService(rows.view(), params["id"] ?? ""))),
    ),
  ];
}
