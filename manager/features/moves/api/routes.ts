import type { ServiceMove } from "../../../../model/api/volume-responses.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import { getChannelQuery, moveProgressQuery } from "../../../../model/parse/node-queries.ts";
import { precondition, SkeinError } from "../../../../model/shared/error.ts";
import type { MoveCommand } from "../../../../model/volume/move.ts";
import { moveOperationChannel } from "../../../../model/volume/move-protocol.ts";
import { findMove, isMoveActive, type MoveSwitch } from "../../../../model/volume/switch.ts";
import { getClusterView } from "../../../api/authz/cluster-view.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json } from "../../../api/call.ts";
import { buildResponse, convertWarnings, formatOptionalRfc3339, formatRfc3339 } from "../../../api/convert/meta.ts";
import type { LocalRoute } from "../../../api/local-route.ts";
import { findNode, findService } from "../../../api/rows.ts";
import { getSlotVolumes, listVolumeSlots, locateSlotData } from "../../../volume/slot-data.ts";
import { moveCanceled } from "../canceled.ts";
import { findNodeProblem, type QueryNode } from "../io/node-checks.ts";
import { respondWithEffects } from "./copy-routes.ts";

export function serviceMoveRoutes(): readonly ClusterRoute[] {
  return [{ method: "GET", path: "/skein/v1/services/:id/move", role: "view", handle: getMove }];
}

export async function startMove(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const { warnings } = await manager.submit(parseMove(manager, call), call.signal);
  return json(200, convertWarnings(warnings));
}

export async function previewMove(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const command = parseMove(manager, call);
  // The command checks the caller's access, so it must come before any query of a node.
  const result = await manager.submit({ ...command, isDryRun: true }, call.signal);
  // The tasks of other stacks also take up capacity on the target.
  const view = getClusterView(manager);
  const service = findService(view, command.id);
  const slot = command.slot ?? listVolumeSlots(view, service)[0] ?? 1;
  const from = locateSlotData(view, service, slot);
  const queryNode: QueryNode = async (node, query, request) => {
    const client = manager.queryClientOf(node);
    return query.isUnsupportedBy(client) ? undefined : await query.send(client, request, call.signal);
  };
  const plan = from && { slot, from, to: command.nodeId, volumes: getSlotVolumes(view, service, slot, from) };
  const problem = plan ? await findNodeProblem(view, service, plan, queryNode) : "its data has just become unavailable";
  if (problem !== undefined) throw precondition(`failed to move service ${service.spec.Name}: ${problem}`);
  return respondWithEffects(result);
}

function parseMove(manager: ManagerBackend, { params, query }: Call): MoveCommand & { readonly kind: "moveService" } {
  const view = manager.view();
  const service = findService(view, params["id"] ?? "");
  const [node, slotText] = [query.get("node") ?? "", query.get("slot") ?? ""];
  if (node === "") throw new SkeinError("BAD_REQUEST", { reason: "node: a hostname or node id is required" });
  if (!/^([1-9]\d{0,8})?$/.test(slotText))
    throw new SkeinError("BAD_REQUEST", { reason: "slot: must be the number of a replica, such as 1" });
  const { id: nodeId } = findNode(view, node);
  const slot = slotText === "" ? undefined : Number(slotText);
  const source = locateSlotData(view, service, slot ?? listVolumeSlots(view, service)[0] ?? 1);
  for (const id of source === undefined ? [nodeId] : [source, nodeId]) {
    if (!getChannelQuery(moveOperationChannel).isUnsupportedBy(manager.queryClientOf(id))) continue;
    const reason = `node ${getNodeName(manager.view(), id)} cannot move volumes while it is locked: run "docker swarm unlock" on it`;
    throw new SkeinError("PRECONDITION", { reason });
  }
  return { kind: "moveService", id: service.id, nodeId, ...(slot && { slot }) };
}

const phaseNames = { staging: "copying", switching: "switching", starting: "starting" } as const;

async function getMove(manager: ManagerBackend, { params, signal }: Call): Promise<ApiResponse> {
  const { id, spec, move: result } = findService(manager.view(), params["id"] ?? "");
  const running = findMove(manager.view(), id);
  const move = running ?? result;
  if (move === undefined) throw new SkeinError("NOT_FOUND", { kind: "move of service", name: spec.Name });
  const returnOf = running?.returnOf;
  const [from, to] = returnOf === undefined ? [move.from, move.to] : [move.to ?? move.from, move.from];
  const response = buildResponse<ServiceMove>({
    ID: move.returnOf?.id ?? move.id,
    Slot: move.slot,
    Volumes: move.volumes,
    From: getNodeName(manager.view(), from),
    To: to && getNodeName(manager.view(), to),
    State: returnOf !== undefined ? "returning" : "phase" in move ? phaseNames[move.phase] : move.state,
    StartedAt: formatRfc3339(move.startedAt),
    StoppedAt: formatOptionalRfc3339(move.stoppedAt),
    EndedAt: running ? undefined : formatOptionalRfc3339(result?.endedAt),
    Error: returnOf?.error ?? result?.error,
    IsCanceled: !running && result?.error === moveCanceled ? true : undefined,
    KeptVolumes: result?.state === "completed" ? result.keptVolumes : undefined,
    Progress: isMoveActive(running) ? await requestProgress(manager, running, signal) : undefined,
  });
  return json(200, response);
}

const progressTimeoutMs = 2_000;

/**
 * Requests the copy progress from the source node. Progress changes constantly, so it is not stored in the cluster
 * state.
 */
async function requestProgress(
  manager: ManagerBackend,
  move: MoveSwitch,
  signal: AbortSignal,
): Promise<ServiceMove["Progress"]> {
  const timeout = AbortSignal.any([signal, AbortSignal.timeout(progressTimeoutMs)]);
  // Ignore errors from a node that does not respond. The status is still useful without the progress.
  const progress = await moveProgressQuery
    .send(manager.queryClientOf(move.from), move.id, timeout)
    .catch(() => undefined);
  if (progress === undefined || (progress.pass === 0 && progress.bytes === 0)) return undefined;
  const { bytes, pass, passBytes, passDoneBytes, deltaMs, fullPassMs } = progress;
  return {
    Size: bytes,
    Pass: pass,
    PassSize: passBytes,
    PassDone: passDoneBytes,
    ...(deltaMs > 0 && { ExpectedCopyMs: deltaMs }),
    ...(deltaMs > 0 && fullPassMs >= deltaMs + 1_000 && { FullCopyMs: fullPassMs }),
  };
}

export function localMoveRoutes(): readonly LocalRoute[] {
  // Every node lists this route, but only managers need its code.
  const handle: LocalRoute["handle"] = async (context, call) =>
    (await import("./import-route.ts")).handleImport(context, call);
  return [{ method: "POST", path: "/skein/v1/volumes/:id/import", role: "admin", handle }];
}
