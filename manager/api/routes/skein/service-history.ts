import type * as answer from "../../../../model/api/responses.ts";
import { getCurrentRevision, listRevisions } from "../../../../model/service/revision.ts";
import type { Service } from "../../../../model/service/service.ts";
import { describeChanges } from "../../../../model/service/spec-change.ts";
import type { ReadBackend } from "../../backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json, readRoute } from "../../call.ts";
import { formatRfc3339 } from "../../convert/meta.ts";
import { findService } from "../../rows.ts";

export function serviceHistoryRoutes(): readonly ClusterRoute[] {
  return [readRoute("/skein/v1/services/:id/history", "view", getHistory)];
}

async function getHistory(manager: ReadBackend, call: Call): Promise<ApiResponse> {
  return json(200, convertHistory(findService(manager.view(), call.params["id"] ?? "")));
}

/**
 * Returns the revisions, newest first. Each revision lists its changes from the revision that it has replaced, if that
 * revision is still stored. Revision 1 lists "created".
 */
function convertHistory(service: Service): readonly answer.Revision[] {
  const { number: running } = getCurrentRevision(service);
  const revisions = listRevisions(service);
  const rows = revisions.map((revision, index): answer.Revision => {
    const { number, at, by, spec, failure, base = number - 1 } = revision;
    const before = revisions.find((other) => other.number === base);
    // The service was at this revision when the next revision was created, or is at it now.
    const next = revisions[index + 1];
    const restored = next === undefined ? running : (next.base ?? number);
    const changes = before === undefined ? [] : describeChanges(before.spec, spec);
    return {
      Revision: number,
      CreatedAt: formatRfc3339(at),
      ...(by !== undefined && { By: by }),
      Running: number === running,
      ...(before && { Base: base }),
      ...(restored !== number && { RolledBackTo: restored }),
      Changes: number === 1 ? ["created"] : changes,
      ...(failure && { Failure: { Cause: failure.cause, ...(failure.taskId && { TaskID: failure.taskId }) } }),
      Spec: spec,
    };
  });
  return rows.reverse();
}
