import type { RemovedSecretSummary } from "../../../../model/api/responses.ts";
import type { ReadBackend } from "../../../api/backend.ts";
import { type ApiResponse, type ClusterRoute, json, readRoute } from "../../../api/call.ts";
import { formatRfc3339 } from "../../../api/convert/meta.ts";
import { getExpiry } from "../expiry.ts";

export function removedSecretRoutes(): readonly ClusterRoute[] {
  return [readRoute("/skein/v1/removed-secrets", "admin", listRemovedSecrets)];
}

async function listRemovedSecrets(rows: ReadBackend): Promise<ApiResponse> {
  const view = rows.view();
  const newestFirst = [...view.removedSecrets()].sort((left, right) => right.meta.createdAt - left.meta.createdAt);
  const summaries = newestFirst.map(
    (row): RemovedSecretSummary => ({
      ID: row.id,
      Name: row.spec.Name,
      RemovedAt: formatRfc3339(row.meta.createdAt),
      ExpiresAt: formatRfc3339(getExpiry(view, row)),
    }),
  );
  return json(200, summaries);
}
