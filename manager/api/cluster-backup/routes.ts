import { assertPresent } from "../../../base/assert.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import { version } from "../../../base/version.ts";
import { parseAvailability } from "../../../model/parse/node-spec.ts";
import { objectSchema, readDocument, text } from "../../../model/parse/schema.ts";
import { badRequest } from "../../../model/shared/error.ts";
import { times } from "../../../model/shared/limit.ts";
import type { ManagerBackend } from "../backend.ts";
import { type ApiResponse, type Call, empty, json } from "../call.ts";
import { readJson } from "../http/body.ts";
import { backupContentType } from "../http/upload.ts";
import type { LocalContext, LocalRoute } from "../local-route.ts";

export function localBackupRoutes(): readonly LocalRoute[] {
  return [
    { method: "POST", path: "/skein/v1/restore", role: "admin", handle: restore },
    { method: "POST", path: "/skein/v1/reconnect", role: "admin", handle: reconnect },
    {
      method: "GET",
      path: "/skein/v1/managers",
      role: "admin",
      handle: async ({ node }, { signal }) => json(200, await node.probeManagers(signal)),
    },
  ];
}

/** The leader encrypts the backup, so that the cluster's keys never leave it in plaintext. */
export async function streamBackup(manager: ManagerBackend, { query, signal }: Call): Promise<ApiResponse> {
  // Imported on first use, because the cryptography library would increase the memory usage of every idle node.
  const { backupFormat, createEncrypter: encrypterFor } = await import("./archive.ts");
  const recipients = query.getAll("recipient");
  const encrypt = encrypterFor(recipients);
  // This commit also acts as a read barrier. Once it completes, the snapshot contains every write that was acknowledged
  // before the backup request.
  await withTimeout(times.requestMs, signal, (within) => manager.submit({ kind: "noteBackup", recipients }, within));
  const { index, chunks } = manager.snapshot();
  const { id: clusterId } = assertPresent(manager.view().cluster(), "the cluster");
  const createdAt = new Date(manager.now()).toISOString();
  const body = await encrypt({ format: backupFormat, clusterId, index, createdAt, skeinVersion: version }, chunks);
  return { status: 200, headers: { "content-type": backupContentType }, body };
}

async function restore({ node }: LocalContext, { upload, query, headers, signal }: Call): Promise<ApiResponse> {
  if (upload === undefined) throw badRequest(`send the backup with the Content-Type ${backupContentType}`);
  const keys = headers["skein-backup-key"]?.split(",").map((key) => key.trim());
  if (keys === undefined) throw badRequest("send the backup's secret key in the header Skein-Backup-Key");
  const settings = {
    listenAddress: query.get("listenAddr") ?? "",
    advertiseAddress: query.get("advertiseAddr") ?? "",
    dataPathAddress: query.get("dataPathAddr") ?? "",
    availability: parseAvailability(query.get("availability") ?? ""),
  };
  const { openBackup } = await import("./archive.ts");
  return json(200, await node.restore({ ...settings, ...(await openBackup(upload, keys)) }, signal));
}

const reconnectBody = objectSchema<
  Readonly<Record<"RemoteAddr" | "AdvertiseAddr" | "ListenAddr" | "DataPathAddr", string>>
>(
  { RemoteAddr: text, AdvertiseAddr: text, ListenAddr: text, DataPathAddr: text },
  { defaults: { RemoteAddr: "", AdvertiseAddr: "", ListenAddr: "", DataPathAddr: "" } },
);

async function reconnect({ node }: LocalContext, call: Call): Promise<ApiResponse> {
  const { RemoteAddr, AdvertiseAddr, ListenAddr, DataPathAddr } = readDocument(reconnectBody, readJson(call));
  const byFlag = { "advertise-addr": AdvertiseAddr, "listen-addr": ListenAddr, "data-path-addr": DataPathAddr };
  const given = Object.entries(byFlag).filter(([, address]) => address !== "");
  const request = { remoteAddress: RemoteAddr.trim(), ownAddresses: Object.fromEntries(given) };
  if (request.remoteAddress === "" && given.length === 0)
    throw badRequest(
      "RemoteAddr is required: specify a manager's address, such as 192.0.2.10:2377, or this node's new address in AdvertiseAddr",
    );
  await withTimeout(times.requestMs, call.signal, (signal) => node.reconnect(request, signal));
  return empty(200);
}
