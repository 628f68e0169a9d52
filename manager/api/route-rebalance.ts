import type * as answer from "../../model/api/responses.ts";
import type { Move, RebalanceStatus } from "../../model/service/rebalance.ts";
import { type Answer, type Call, type ClusterRoute, json } from "./call.ts";
import { answerOf, convertWarnings, rfc3339, rfc3339IfAny } from "./convert-meta.ts";
import type { ManagerPort } from "./port.ts";
import { findService } from "./rows.ts";

/**
 * `/skein/v1/services/{id}/rebalance`: `GET` returns the planned moves and the last rebalance's status, and `POST`
 * starts a rebalance.
 */
export function rebalanceRoutes(): readonly ClusterRoute[] {
  const path = "/skein/v1/services/:id/rebalance";
  return [
    { method: "GET", path, handle: getRebalance },
    { method: "POST", path, handle: postRebalance },
  ];
}

async function getRebalance(manager: ManagerPort, call: Call): Promise<Answer> {
  const service = findService(manager.view(), call.params["id"] ?? "");
  const { rebalance: status } = service;
  const moves = manager.moves(service.id).map(convertMove);
  return json(200, answerOf<answer.Rebalance>({ Status: status && convertStatus(status), Moves: moves }));
}

async function postRebalance(manager: ManagerPort, call: Call): Promise<Answer> {
  const { id } = findService(manager.view(), call.params["id"] ?? "");
  const { warnings } = await manager.submit({ kind: "rebalanceService", id }, call.signal);
  return json(200, convertWarnings(warnings));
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
  return answerOf<NonNullable<answer.Rebalance["Status"]>>({
    State: state,
    StartedAt: rfc3339(startedAt),
    EndedAt: rfc3339IfAny(endedAt),
    Message: message,
    Auto: auto === true,
  });
}
