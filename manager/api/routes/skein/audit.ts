import type * as answer from "../../../../model/api/responses.ts";
import { type AuditBatch, type AuditedChange, isRejection } from "../../../../model/cluster/audit.ts";
import { matchesAuthor } from "../../../../model/cluster/oidc.ts";
import type { ReadBackend } from "../../backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, readRoute } from "../../call.ts";
import { formatRfc3339 } from "../../convert/meta.ts";
import { jsonList } from "../../http/json-list.ts";
import { parseTimestamp } from "../../http/query.ts";

/** `GET /skein/v1/audit?since=SECONDS&by=NAME`: returns the audit log, newest first. */
export function auditRoutes(): readonly ClusterRoute[] {
  return [readRoute("/skein/v1/audit", "admin", getAudit)];
}

async function getAudit(manager: ReadBackend, { query }: Call): Promise<ApiResponse> {
  const since = parseTimestamp(query, "since") ?? 0;
  const by = query.get("by") ?? "";
  const batches = [...manager.view().auditBatches()].filter(({ meta }) => meta.updatedAt >= since);
  // One Raft entry can have several batches of successful changes, which are stored in execution order.
  const ordered = [...batches.filter(isRejection), ...batches.filter((batch) => !isRejection(batch)).reverse()];
  const newest = ordered.sort((left, right) => right.meta.version - left.meta.version);
  const changes = newest.flatMap((batch) => batch.changes.toReversed().map((change) => convertChange(batch, change)));
  return jsonList(changes, (change) => (by === "" || matchesAuthor(change.By, by) ? change : undefined));
}

function convertChange(
  { meta }: AuditBatch,
  { by, isAutomatic, from, asked: requested, details, stack, refused }: AuditedChange,
): answer.AuditedChange {
  return {
    Time: formatRfc3339(meta.updatedAt),
    By: by,
    ...(isAutomatic && { Automatic: true }),
    ...(from !== undefined && { From: from }),
    Asked: requested,
    Details: details,
    ...(stack !== undefined && { Stack: stack }),
    ...(refused !== undefined && { Error: refused.reason, Count: refused.count, First: formatRfc3339(meta.createdAt) }),
  };
}
