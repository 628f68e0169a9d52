import { once } from "node:events";
import type { Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import { getErrorMessage, hasErrorCode } from "../../../../base/error.ts";
import { realRandom } from "../../../../base/io/real.ts";
import { parseStagingName } from "../../../../model/operation/staging.ts";
import { sanitizeText } from "../../../../model/parse/node-message.ts";
import { badRequest, precondition } from "../../../../model/shared/error.ts";
import { idFromBytes, idLength, type NodeId } from "../../../../model/shared/id.ts";
import { isHostPath, normalizePath } from "../../../../model/volume/data-mount.ts";
import {
  type ImportRequest,
  type ImportResult,
  importChannel,
  volumeArchiveContentType,
} from "../../../../model/volume/import-protocol.ts";
import { getKeptVolumeName } from "../../../../model/volume/move-protocol.ts";
import { writeChunks } from "../../../../proto/blob-channel.ts";
import type { ManagerBackend, ReadBackend } from "../../../api/backend.ts";
import { type ApiResponse, bufferResponse, type Call, json } from "../../../api/call.ts";
import { toInternalCall } from "../../../api/forwarding/internal-call.ts";
import type { LocalContext } from "../../../api/local-route.ts";
import { findNode } from "../../../api/rows.ts";
import { createImportError, findVolumeStack, type ImportTarget } from "../copies/import.ts";

type ImportPlan = Pick<ImportRequest, "stack" | "replacesData"> & { readonly nodeId: NodeId };

export function parseImportTarget({ params, query }: Call, rows: ReadBackend): ImportTarget {
  const [name, node] = [params["id"] ?? "", query.get("node") ?? ""];
  if (node === "") throw badRequest("node: a hostname or node id is required");
  // The names of the staging volume and the previous files are longer, and must fit in a file name.
  if ((!isHostPath(name) && !/^[a-zA-Z0-9][\w.-]{1,199}$/.test(name)) || parseStagingName(name) !== undefined)
    throw badRequest(`invalid volume name "${name}": use 2 to 200 of the characters [a-zA-Z0-9_.-]`);
  return { name, nodeId: findNode(rows.view(), node).id };
}

export async function handleImportCheck(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const target = parseImportTarget(call, manager);
  const { warnings } = await manager.submit({ kind: "checkVolumeImport", ...target }, call.signal);
  const stack = findVolumeStack(manager.view(), target);
  return json(200, { nodeId: target.nodeId, stack, replacesData: warnings.length > 0 } satisfies ImportPlan);
}

/** Runs on the manager that receives the request, because a forwarded request cannot have a streamed body. */
export async function handleImport(context: LocalContext, call: Call): Promise<ApiResponse> {
  const [name, hostPath] = [call.params["id"] ?? "", parseHostPath(call)];
  const callLeader = (step: "check" | "record") => {
    const url = `/skein/v1/volumes/${encodeURIComponent(name)}/import/${step}?${call.query}`;
    // Installed files must be recorded even if the client has left.
    const signal = step === "record" ? new AbortController().signal : call.signal;
    return bufferResponse(context.cluster(toInternalCall({ ...call, signal }, "POST", url)));
  };
  const check = await callLeader("check");
  if (check.status !== 200) return check;
  const { nodeId, ...plan } = JSON.parse(check.body.toString("utf8")) as ImportPlan; // A manager wrote the response.
  const id = idFromBytes(realRandom.bytes(idLength)).slice(0, 12);
  const body: ImportRequest = { ...plan, id, name, hostPath };
  const stream = await context.node.openChannel(nodeId, { kind: importChannel, body }, call.signal);
  try {
    await sendArchive(stream, call.upload).catch((error: unknown) => {
      throw createImportError(name, sanitizeText(getErrorMessage(stream.errored ?? error)));
    });
    const recheck = await callLeader("check");
    if (recheck.status !== 200) return recheck;
    const { PreviousVolume } = JSON.parse(await finish(stream, name)) as ImportResult;
    const record = await callLeader("record");
    if (record.status !== 200) return record;
    return json(200, (PreviousVolume ? { PreviousVolume: getKeptVolumeName(name, id) } : {}) satisfies ImportResult);
  } finally {
    stream.destroy();
  }
}

function parseHostPath({ query, upload }: Call): string | undefined {
  const path = query.get("hostPath") ?? undefined;
  if ((path === undefined) === (upload === undefined))
    throw badRequest(`send either hostPath, or a tar archive with the Content-Type ${volumeArchiveContentType}`);
  if (path !== undefined && (!isHostPath(path) || path.includes("\0")))
    throw badRequest(`hostPath: must be an absolute path on the node, not "${path}"`);
  return path === undefined ? undefined : normalizePath(path);
}

async function sendArchive(stream: Duplex, upload: Call["upload"]): Promise<void> {
  if (stream.errored !== null) throw stream.errored;
  await once(stream, "readable");
  await writeChunks(stream, upload ?? []);
}

async function finish(stream: Duplex, name: string): Promise<string> {
  try {
    return await text(stream.end());
  } catch (error) {
    const cause = sanitizeText(getErrorMessage(stream.errored ?? error));
    if (!hasErrorCode(stream.errored, "UNAVAILABLE")) throw createImportError(name, cause);
    throw precondition(`volume ${name} may have the old or the imported files (${cause}): repeat the command`);
  }
}
