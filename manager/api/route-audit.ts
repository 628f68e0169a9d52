import type * as answer from "../../model/api/responses.ts";
import type { AuditBatch, AuditedChange } from "../../model/cluster/audit.ts";
import { type Answer, type Call, type ClusterRoute, readRoute } from "./call.ts";
import { rfc3339 } from "./convert-meta.ts";
import { instantOf } from "./http/query.ts";
import { jsonList } from "./json-list.ts";
import type { ReadPort } from "./port.ts";

/** `GET /skein/v1/audit?since=SECONDS&by=NAME`: returns the audit log, newest first. */
export function auditRoutes(): readonly ClusterRoute[] {
  return [readRoute("/skein/v1/audit", getAudit)];
}

async function getAudit(manager: ReadPort, { query }: Call): Promise<Answer> {
  const since = instantOf(query, "since") ?? 0;
  const by = query.get("by") ?? "";
  const turns = [...manager.view().auditBatches()].filter(({ meta }) => meta.updatedAt >= since);
  const newest = turns.sort((left, right) => right.meta.version - left.meta.version);
  const changes = newest.flatMap((turn) => turn.changes.toReversed().map((change) => convertChange(turn, change)));
  return jsonList(changes, (change) => (by === "" || change.By === by ? change : undefined));
}

function convertChange(
  { meta }: AuditBatch,
  { by, from, asked, details, refused }: AuditedChange,
): answer.AuditedChange {
  return {
    Time: rfc3339(meta.updatedAt),
    By: by,
    ...(from !== undefined && { From: from }),
    Asked: asked,
    Details: details,
    ...(refused !== undefined && { Error: refused.reason, Count: refused.count, First: rfc3339(meta.createdAt) }),
  };
}
