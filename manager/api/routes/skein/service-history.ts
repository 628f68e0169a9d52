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
 * Returns the revisions, newest first. Each revision lists its changes from the previous revision. The oldest stored
 * revision lists no changes, unless it is revision 1, which lists "created".
 */
function convertHistory(service: Service): readonly answer.Revision[] {
  const { number: running } = getCurrentRevision(service);
  const revisions = listRevisions(service);
  const rows = revisions.map(({ number, at, by, spec, failure }, index): answer.Revision => {
    const before = revisions[index - 1];
    const changes = before === undefined ? [] : describeChanges(before.spec, spec);
    return {
      Revision: number,
      CreatedAt: formatRfc3339(at),
      ...(by !== undefined && { By: by }),
      Running: number === running,
      Changes: number === 1 ? ["created"] : changes,
      ...(failure && { Failure: { Cause: failure.cause, ...(failure.taskId && { TaskID: failure.taskId }) } }),
      Spec: spec,
    };
  });
  return rows.reverse();
}
