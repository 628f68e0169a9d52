import type { Instant } from "../../../../base/clock.ts";
import type * as answer from "../../../../model/api/responses.ts";
import { type Grant, getExpiry } from "../../../../model/cluster/access.ts";
import type { ReadBackend } from "../../backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json, readRoute } from "../../call.ts";
import { buildResponse, formatOptionalRfc3339, formatRfc3339 } from "../../convert/meta.ts";
import type { LocalContext, LocalRoute } from "../../local-route.ts";
import { getOidcSettings } from "./oidc.ts";

/** Lists the grants for remote API access. */
export function accessRoutes(): readonly ClusterRoute[] {
  return [readRoute("/skein/v1/access", "admin", listGrants), readRoute("/skein/v1/oidc", "admin", getOidcSettings)];
}

/** Served by every node, even outside a swarm. */
export function whoamiRoutes(): readonly LocalRoute[] {
  return [{ method: "GET", path: "/skein/v1/access/whoami", role: "view", handle: getWhoami }];
}

async function listGrants(rows: ReadBackend, { query }: Call): Promise<ApiResponse> {
  const now = rows.now();
  const listsSessions = query.get("sessions") === "1";
  const grants = [...rows.view().grants()]
    .filter(({ session, expiresAt = 0 }) => (session === undefined ? !listsSessions : listsSessions && now < expiresAt))
    .map((row) => convertGrant(row, now));
  return json(200, grants);
}

async function getWhoami({ node }: LocalContext, { caller }: Call): Promise<ApiResponse> {
  const { name, role, grantedStacks: stacks = caller.stacks, privileged, grantId, sessionId } = caller;
  const grants = grantId === undefined ? [] : [...(node.appliedRows()?.grants() ?? [])];
  const callerGrant = grants.find(({ id }) => id === (sessionId ?? grantId));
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
  const { id, meta, name, role, stacks, privileged, lastUsedAt } = row;
  const expiresAt = getExpiry(row);
  const isExpired = expiresAt !== undefined && expiresAt <= now;
  return buildResponse<answer.Grant>({
    ID: id,
    Name: name,
    Role: role,
    Stacks: stacks,
    Privileged: privileged ? true : undefined,
    Credential: getKind(row),
    Issuer: row.oidc?.issuer,
    Claims: row.oidc?.claims,
    CreatedAt: formatRfc3339(meta.createdAt),
    ExpiresAt: formatOptionalRfc3339(isExpired ? expiresAt : row.expiresAt),
    LastUsedAt: formatOptionalRfc3339(lastUsedAt),
    Expired: isExpired ? true : undefined,
  });
}

function getKind({ credential, session }: Grant): answer.CredentialKind {
  if (session !== undefined) return "session";
  return credential.kind === "key" ? "certificate" : credential.kind;
}
