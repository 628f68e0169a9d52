import { withTimeout } from "../../../../base/io/with-timeout.ts";
import type { StandbyCopy } from "../../../../model/api/standby-responses.ts";
import { standbyStorageQuery, volumeUsageQuery } from "../../../../model/parse/node-queries.ts";
import { asId, type NodeId } from "../../../../model/shared/id.ts";
import { getStorageName } from "../../../../model/shared/standby-storage.ts";
import { findService, listStandbyCopies } from "../../../../model/volume/standby.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, json } from "../../../api/call.ts";
import { formatRfc3339 } from "../../../api/convert/meta.ts";
import { parseStrictBoolean } from "../../../api/http/query.ts";
import { requireRole } from "../../../authz/rbac/routes.ts";
import { isKeptCopy } from "../kept-copies.ts";
import { getNodeName } from "../replica.ts";

/** A node spends at most eight seconds measuring volume sizes. */
const sizeTimeoutMs = 10_000;

/** Lists the complete standby copies and their snapshots. `size=true` requests the sizes from the nodes. */
export async function handleCopyList(
  manager: ManagerBackend,
  { query, caller, path, signal }: Call,
): Promise<ApiResponse> {
  if (parseStrictBoolean(query, "authorize"))
    requireRole(caller, { role: "admin" }, { method: "DELETE", path: `${path}/ID` });
  const includesSize = parseStrictBoolean(query, "size");
  const view = manager.view();
  const copies = listStandbyCopies(view).flatMap((standby) => {
    const { id, from, to, capturedAt, volumes } = standby;
    const service = findService(view, standby);
    const describe = (Kind: StandbyCopy["Kind"], nodeId: NodeId): StandbyCopy => ({
      ID: id,
      Kind,
      NodeID: nodeId,
      Hostname: getNodeName(view, nodeId),
      Volumes: volumes.map((Name) => ({ Name })),
      ...(service && { ServiceName: service.spec.Name }),
      CapturedAt: formatRfc3339(capturedAt),
      AgeSeconds: Math.max(0, Math.floor((manager.now() - capturedAt) / 1_000)),
    });
    const hasSnapshot = standby.retiredAt === undefined && view.volumeReport(from)?.standbyIds?.includes(id) === true;
    return [
      describe(isKeptCopy(view, standby) ? "kept" : "standby", to),
      ...(hasSnapshot ? [describe("snapshot", from)] : []),
    ];
  });
  // A node that does not respond has its copies listed without a size.
  const measure = (copy: StandbyCopy) =>
    withTimeout(sizeTimeoutMs, signal, (within) => addSizes(manager, copy, within)).catch(() => copy);
  return json(200, includesSize ? await Promise.all(copies.map(measure)) : copies);
}

async function addSizes(manager: ManagerBackend, copy: StandbyCopy, signal: AbortSignal): Promise<StandbyCopy> {
  const client = manager.queryClientOf(asId(copy.NodeID));
  const [storage, [usage]] = await Promise.all([
    standbyStorageQuery.send(client, copy.ID, signal),
    volumeUsageQuery.send(client, { names: [getStorageName(copy.ID)], withContainers: false }, signal),
  ]);
  const Volumes = copy.Volumes.map(({ Name }) => {
    const Size = storage.copy?.volumes.find(({ name }) => name === Name)?.bytes;
    return { Name, ...(Size !== undefined && { Size }) };
  });
  return { ...copy, Volumes, ...(usage?.bytes !== undefined && { Size: usage.bytes }) };
}
