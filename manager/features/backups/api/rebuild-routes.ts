import { Readable } from "node:stream";
import { getErrorMessage } from "../../../../base/error.ts";
import { withTimeout } from "../../../../base/io/with-timeout.ts";
import { clusterRepositoryPath } from "../../../../model/backup/target.ts";
import { applyTargetRequest, parseTargetRequest } from "../../../../model/parse/backup/messages.ts";
import { badRequest, SkeinError } from "../../../../model/shared/error.ts";
import type { ReadBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json, readRoute } from "../../../api/call.ts";
import { readJson } from "../../../api/http/body.ts";
import type { LocalContext, LocalRoute } from "../../../api/local-route.ts";
import { getRepositoryAccess } from "../io/repository.ts";
import { getRebuildStatus } from "./rebuild-status.ts";

/* The routes with which `skein machine init --restore` rebuilds a lost cluster. */

const path = "/skein/v1/rebuild";
/** Shorter than the client's timeout, so that the user sees restic's error. */
const readTimeoutMs = 150_000;

export function localRebuildRoutes(): readonly LocalRoute[] {
  return [{ method: "POST", path, role: "admin", handle: restoreFromTarget }];
}

export function rebuildRoutes(): readonly ClusterRoute[] {
  return [readRoute(path, "admin", describeRebuild)];
}

async function restoreFromTarget({ node, readStateBackup }: LocalContext, call: Call): Promise<ApiResponse> {
  const { query, signal } = call;
  const target = applyTargetRequest(parseTargetRequest(readJson(call)), undefined);
  if (readStateBackup === undefined) throw new SkeinError("NOT_IMPLEMENTED", { reason: "this API cannot run restic" });
  const request = {
    access: getRepositoryAccess(target, clusterRepositoryPath),
    backupId: query.get("backup") || undefined,
  };
  const file = await withTimeout(readTimeoutMs, signal, (within) => readStateBackup(request, within)).catch(
    (error: unknown) => Promise.reject(badRequest(`failed to read ${target.url}: ${getErrorMessage(error)}`)),
  );
  // Imported on first use, because the cryptography library would increase the memory usage of every idle node.
  const { openBackup } = await import("../../../api/cluster-backup/archive.ts");
  const addresses = {
    listenAddress: query.get("listenAddr") ?? "",
    advertiseAddress: query.get("advertiseAddr") ?? "",
    dataPathAddress: "",
  };
  const backup = await openBackup(Readable.from([file]), [target.key]);
  return json(200, await node.restore({ ...addresses, availability: "active", ...backup, isRebuild: true }, signal));
}

async function describeRebuild(rows: ReadBackend): Promise<ApiResponse> {
  return json(200, getRebuildStatus(rows.view()));
}
