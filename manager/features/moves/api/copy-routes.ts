import { once } from "node:events";
import { getErrorMessage } from "../../../../base/error.ts";
import type { ChangePreview } from "../../../../model/api/volume-responses.ts";
import type { CommandResult } from "../../../../model/cluster/command.ts";
import { volumeId } from "../../../../model/cluster/volume.ts";
import { sanitizeText } from "../../../../model/parse/node-message.ts";
import { volumeRemovalQuery } from "../../../../model/parse/volume-removal.ts";
import { volumeRevertQuery } from "../../../../model/parse/volume-revert.ts";
import { badRequest, precondition } from "../../../../model/shared/error.ts";
import { describeReservedCopy } from "../../../../model/shared/reserved-volume.ts";
import { getReservation } from "../../../../model/volume/copy-state.ts";
import { exportChannel } from "../../../../model/volume/move-protocol.ts";
import { type StandbyExportRequest, standbyExportChannel } from "../../../../model/volume/standby-protocol.ts";
import { getVolumeIds } from "../../../../model/volume/volume-ids.ts";
import { withRedactedErrors } from "../../../api/authz/authorize-route.ts";
import { authorizeEarly, getClusterView } from "../../../api/authz/cluster-view.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, json } from "../../../api/call.ts";
import { respondOk } from "../../../api/command-route.ts";
import { parseStrictBoolean } from "../../../api/http/query.ts";
import { parseExistingCopy, parseForgetVolume, parseUseVolume } from "../../../api/routes/skein/cluster-volume.ts";
import { requireRole } from "../../../authz/rbac/routes.ts";
import { createRemovalError, requireRemovableCopy } from "../../../volume/removal.ts";
import type { CopyChange, RemoveVolume } from "../copies/commands.ts";
import { authorizeRevert, createRevertError, planRevert, type RevertVolume } from "../copies/revert.ts";
import { findExportedCopy } from "../copies/standby-export.ts";

export async function handleRemoval(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const command = parseRemoval(manager, call);
  // The node checks first, so that the audit log does not list a removal that the node rejects.
  await sendRemoval(manager, command, { isDryRun: true, signal: call.signal });
  await manager.submit(command, call.signal);
  await sendRemoval(manager, command, { isDryRun: false, signal: call.signal });
  return respondOk();
}

export async function handleRevert(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const change = parseRevert(manager, call);
  // The command comes last, because it starts a refresh of the standby copy.
  await sendRevert(manager, change, call, { isDryRun: false });
  await manager.submit(change, call.signal);
  return respondOk();
}

export async function handleExport(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const { name, nodeId, request } = parseExport(manager, call);
  await manager.submit({ kind: "exportVolume", name, nodeId }, call.signal);
  const stream = await manager.openChannel(nodeId, request, call.signal);
  // The node's error can become the response only until the headers are sent.
  if (stream.errored !== null) throw stream.errored;
  await once(stream, "readable", { signal: call.signal });
  return { status: 200, headers: { "content-type": "application/x-tar" }, body: stream };
}

function parseExport(manager: ManagerBackend, call: Call) {
  const requested = call.params["id"] ?? "";
  const standby = findExportedCopy(manager.view(), requested, call.query.get("node") ?? "");
  if (standby !== undefined) {
    const body: StandbyExportRequest = {
      id: standby.id,
      ...(standby.volumes.includes(requested) && { name: requested }),
    };
    return { name: requested, nodeId: standby.to, request: { kind: standbyExportChannel, body } };
  }
  const { name, nodeId } = parseExistingCopy(call, manager);
  const copy = manager.view().volume(volumeId(nodeId, name));
  if (copy !== undefined && getReservation(copy) !== undefined)
    throw precondition(describeReservedCopy(name, copy.hostname));
  return { name, nodeId, request: { kind: exportChannel, body: name } };
}

export async function handlePreview(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const change = parseChange(manager, call);
  if (change.kind === "removeVolume") await sendRemoval(manager, change, { isDryRun: true, signal: call.signal });
  if (change.kind === "revertVolume") await sendRevert(manager, change, call, { isDryRun: true });
  return respondWithEffects(await manager.submit({ kind: "previewCopyChange", change }, call.signal));
}

/** A preview returns its effects in place of warnings. */
export function respondWithEffects({ warnings }: CommandResult): ApiResponse {
  return json(200, { Effects: warnings } satisfies ChangePreview);
}

function parseChange(manager: ManagerBackend, call: Call): CopyChange {
  const action = call.query.get("action");
  if (action === "revert") return parseRevert(manager, call);
  if (action !== "use" && action !== "forget" && action !== "remove")
    throw badRequest("action: must be use, forget, revert or remove");
  requireRole(call.caller, { role: "admin" }, call);
  if (action === "use") return { kind: "useVolume", ...parseUseVolume(call, manager) };
  if (action === "forget") return { kind: "forgetVolume", ...parseForgetVolume(call, manager) };
  return parseRemoval(manager, call);
}

function parseRemoval(manager: ManagerBackend, call: Call): RemoveVolume {
  return { kind: "removeVolume", force: parseStrictBoolean(call.query, "force"), ...parseExistingCopy(call, manager) };
}

async function sendRemoval(
  manager: ManagerBackend,
  command: RemoveVolume,
  { isDryRun, signal }: { readonly isDryRun: boolean; readonly signal: AbortSignal },
): Promise<void> {
  const copy = requireRemovableCopy(manager.view(), command);
  const client = manager.queryClientOf(copy.nodeId);
  const { name, decidedAt = 0, mark } = copy;
  const request = {
    name,
    isDryRun,
    force: command.force,
    nodeId: copy.nodeId,
    decidedAt: Math.max(decidedAt, mark?.at ?? 0),
    ...getVolumeIds(copy),
  };
  const [obstacle] = await volumeRemovalQuery.send(client, request, signal);
  if (obstacle !== undefined) throw createRemovalError(copy, sanitizeText(obstacle));
}

function parseRevert(manager: ManagerBackend, call: Call): RevertVolume {
  return { kind: "revertVolume", ...parseExistingCopy(call, manager) };
}

async function sendRevert(
  manager: ManagerBackend,
  command: RevertVolume,
  { caller, signal }: Call,
  { isDryRun }: { readonly isDryRun: boolean },
): Promise<void> {
  authorizeEarly(manager, caller, (rows) => authorizeRevert(command, caller, rows));
  // A service that the caller cannot see may also use the volumes.
  const all = getClusterView(manager);
  const swaps = await withRedactedErrors(caller, all, async () => planRevert(all, command));
  const client = manager.queryClientOf(command.nodeId);
  const [obstacle] = await volumeRevertQuery
    .send(client, { swaps, isDryRun }, signal)
    .catch((error: unknown) => [`${getErrorMessage(error)}; repeat the command before you start the service`]);
  if (obstacle !== undefined) throw createRevertError(command, sanitizeText(obstacle));
}
