import { badRequest } from "../../../../base/error.ts";
import type { ChangePreview } from "../../../../model/api/volume-responses.ts";
import type { CommandResult } from "../../../../model/cluster/command.ts";
import { sanitizeText } from "../../../../model/parse/node-message.ts";
import { volumeRemovalQuery } from "../../../../model/parse/volume-removal.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, json } from "../../../api/call.ts";
import { respondOk } from "../../../api/command-route.ts";
import { parseStrictBoolean } from "../../../api/http/query.ts";
import { parseExistingCopy, parseForgetVolume, parseUseVolume } from "../../../api/routes/skein/cluster-volume.ts";
import { createRemovalError, requireRemovableCopy } from "../../../volume/removal.ts";
import type { CopyChange, RemoveVolume } from "../copies/commands.ts";

export async function handleRemoval(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const command = parseRemoval(manager, call);
  // The node checks first, so that the audit log does not list a removal that the node rejects.
  await sendRemoval(manager, command, { isDryRun: true, signal: call.signal });
  await manager.submit(command, call.signal);
  await sendRemoval(manager, command, { isDryRun: false, signal: call.signal });
  return respondOk();
}

export async function handlePreview(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const change = parseChange(manager, call);
  if (change.kind === "removeVolume") await sendRemoval(manager, change, { isDryRun: true, signal: call.signal });
  return respondWithEffects(await manager.submit({ kind: "previewCopyChange", change }, call.signal));
}

/** A preview returns its effects in place of warnings. */
export function respondWithEffects({ warnings }: CommandResult): ApiResponse {
  return json(200, { Effects: warnings } satisfies ChangePreview);
}

function parseChange(manager: ManagerBackend, call: Call): CopyChange {
  const action = call.query.get("action");
  if (action === "use") return { kind: "useVolume", ...parseUseVolume(call, manager) };
  if (action === "forget") return { kind: "forgetVolume", ...parseForgetVolume(call, manager) };
  if (action === "remove") return parseRemoval(manager, call);
  throw badRequest("action: must be use, forget or remove");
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
  if (volumeRemovalQuery.isUnsupportedBy(client))
    throw createRemovalError(
      copy,
      `the node runs an older version: upgrade skeind there, or run "docker volume rm ${copy.name}" on that node`,
    );
  const { name, directoryId, decidedAt = 0, mark } = copy;
  const request = {
    name,
    isDryRun,
    decidedAt: Math.max(decidedAt, mark?.at ?? 0),
    ...(directoryId !== undefined && { directoryId }),
  };
  const [obstacle] = await volumeRemovalQuery.send(client, request, signal);
  if (obstacle !== undefined) throw createRemovalError(copy, sanitizeText(obstacle));
}
