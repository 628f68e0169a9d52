import type { Instant } from "../../base/clock.ts";
import { SkeinError } from "../../base/error.ts";
import type * as answer from "../../model/api/responses.ts";
import type { Grant } from "../../model/cluster/access.ts";
import { parseGrantRequest } from "../../model/parse/grant-request.ts";
import {
  type Answer,
  type Call,
  type ClusterRoute,
  empty,
  type Here,
  json,
  type LocalRoute,
  readRoute,
} from "./call.ts";
import { answerOf, convertWarnings, madeId, rfc3339, rfc3339IfAny } from "./convert-meta.ts";
import { readJson } from "./http/body.ts";
import type { ManagerPort, ReadPort } from "./port.ts";

/** Routes that manage grants for remote API access. */
export function accessRoutes(): readonly ClusterRoute[] {
  return [
    readRoute("/skein/v1/access", listGrants),
    { method: "POST", path: "/skein/v1/access", handle: grant },
    { method: "DELETE", path: "/skein/v1/access/:name", handle: revoke },
  ];
}

/** Served by every node, even outside a swarm. */
export function whoamiRoutes(): readonly LocalRoute[] {
  return [{ method: "GET", path: "/skein/v1/access/whoami", handle: getWhoami }];
}

async function listGrants(rows: ReadPort): Promise<Answer> {
  const now = rows.now();
  const grants = [...rows.view().grants()].map((row) => convertGrant(row, now));
  return json(200, grants);
}

async function grant(manager: ManagerPort, call: Call): Promise<Answer> {
  const asked = parseGrantRequest(readJson(call), manager.now());
  const { id, warnings } = await manager.submit({ kind: "putGrant", grant: asked }, call.signal);
  const created: answer.ServiceCreateResponse = { ID: madeId(id), ...convertWarnings(warnings) };
  return json(201, created);
}

/** Accepts only a full name or ID, so that a prefix cannot revoke the wrong user's access. */
async function revoke(manager: ManagerPort, call: Call): Promise<Answer> {
  const { name = "" } = call.params;
  const grants = [...manager.view().grants()];
  const found = grants.find((row) => row.name === name) ?? grants.find(({ id }) => id === name);
  if (found === undefined) throw new SkeinError("NOT_FOUND", { kind: "grant for", name });
  await manager.submit({ kind: "removeGrant", id: found.id }, call.signal);
  return empty(204);
}

async function getWhoami({ node }: Here, { caller }: Call): Promise<Answer> {
  const { name, role, stacks, privileged, grantId } = caller;
  const grants = grantId === undefined ? [] : [...(node.appliedRows()?.grants() ?? [])];
  const own = grants.find(({ id }) => id === grantId);
  const whoami = answerOf<answer.Whoami>({
    Name: name,
    Role: role,
    Stacks: stacks,
    Privileged: privileged ? true : undefined,
    Credential: own && kindOf(own),
    ExpiresAt: rfc3339IfAny(own?.expiresAt),
  });
  return json(200, whoami);
}

function convertGrant(row: Grant, now: Instant): answer.Grant {
  const { id, meta, name, role, stacks, privileged, expiresAt } = row;
  return answerOf<answer.Grant>({
    ID: id,
    Name: name,
    Role: role,
    Stacks: stacks,
    Privileged: privileged ? true : undefined,
    Credential: kindOf(row),
    CreatedAt: rfc3339(meta.createdAt),
    ExpiresAt: rfc3339IfAny(expiresAt),
    Expired: expiresAt !== undefined && expiresAt <= now ? true : undefined,
  });
}

function kindOf({ credential }: Grant): answer.CredentialKind {
  return credential.kind === "key" ? "certificate" : "token";
}
