import type * as answer from "../../../../model/api/responses.ts";
import type { Move, RebalanceStatus } from "../../../../model/service/rebalance.ts";
import { findRebalanceBlocker } from "../../../volume/replicas.ts";
import type { ManagerBackend } from "../../backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json } from "../../call.ts";
import { buildResponse, formatOptionalRfc3339, formatRfc3339 } from "../../convert/meta.ts";
import { findService } from "../../rows.ts";

/** The route returns the planned moves and the last rebalance's status. */
export function rebalanceRoutes(): readonly ClusterRoute[] {
  return [{ method: "GET", path: "/skein/v1/services/:id/rebalance", role: "view", handle: getRebalance }];
}

async function getRebalance(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const service = findService(manager.view(), call.params["id"] ?? "");
  const { rebalance: status } = service;
  const moves = manager.moves(service.id).map(convertMove);
  const fields = {
    Status: status && convertStatus(status),
    Moves: moves,
    BlockedReason: findRebalanceBlocker(manager.view(), service),
  };
  return json(200, buildResponse<answer.Rebalance>(fields));
}

function convertMove({ task, from, to }: Move): answer.Move {
  return { TaskID: task.id, Slot: task.slot, From: from, To: to };
}

function convertStatus({
  state,
  startedAt,
  endedAt,
  message,
  auto,
}: RebalanceStatus): NonNullable<answer.Rebalance["Status"]> {
  return buildResponse<NonNullable<answer.Rebalance["Status"]>>({
    State: state,
    StartedAt: formatRfc3339(startedAt),
    EndedAt: formatOptionalRfc3339(endedAt),
    Message: message,
    Auto: auto === true,
  });
}
