import type { Instant } from "../../../../base/clock.ts";
import type * as answer from "../../../../model/api/responses.ts";
import type { Grant } from "../../../../model/cluster/access.ts";
import type { ReadBackend } from "../../backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json, readRoute } from "../../call.ts";
import { buildResponse, formatOptionalRfc3339, formatRfc3339 } from "../../convert/meta.ts";
import type { LocalContext, LocalRoute } from "../../local-route.ts";

/** Lists the grants for remote API access. */
export function accessRoutes(): readonly ClusterRoute[] {
  return [readRoute("/skein/v1/access", "admin", listGrants)];
}

/** Served by every node, even outside a swarm. */
export function whoamiRoutes(): readonly LocalRoute[] {
  return [{ method: "GET", path: "/skein/v1/access/whoami", role: "view", handle: getWhoami }];
}

async function listGrants(rows: ReadBackend): Promise<ApiResponse> {
  const now = rows.now();
  const grants = [...rows.view().grants()].map((row) => convertGrant(row, now));
  return json(200, grants);
}

async function getWhoami({ node }: LocalContext, { caller }: Call): Promise<ApiResponse> {
  const { name, role, stacks, privileged, grantId } = caller;
  const grants = grantId === undefined ? [] : [...(node.appliedRows()?.grants() ?? [])];
  const callerGrant = grants.find(({ id }) => id === grantId);
  const whoami = buildResponse<answer.Whoami>({
    Name: name,
    Role: role,
    Stacks: stacks,
    Privileged: privileged ? true : undefined,
    Credential: callerGrant && getKind(callerGrant),
    ExpiresAt: formatOptionalRfc3339(callerGrant?.expiresAt),
  });
  return json(200, whoami);
}

function convertGrant(row: Grant, now: Instant): answer.Grant {
  const { id, meta, name, role, stacks, privileged, expiresAt } = row;
  return buildResponse<answer.Grant>({
    ID: id,
    Name: name,
    Role: role,
    Stacks: stacks,
    Privileged: privileged ? true : undefined,
    Credential: getKind(row),
    CreatedAt: formatRfc3339(meta.createdAt),
    ExpiresAt: formatOptionalRfc3339(expiresAt),
    Expired: expiresAt !== undefined && expiresAt <= now ? true : undefined,
  });
}

function getKind({ credential }: Grant): answer.CredentialKind {
  return credential.kind === "key" ? "certificate" : "token";
}
