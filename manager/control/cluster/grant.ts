import {
  expiresWhenUnused,
  type Grant,
  getExpiry,
  includesPermissions,
  isGrantFor,
  isSessionOf,
  isUseUnrecorded,
} from "../../../model/cluster/access.ts";
import { getDeletionTime } from "../../../model/cluster/clock-jump.ts";
import type { CommandResult } from "../../../model/cluster/command.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import { invalid } from "../../../model/shared/error.ts";
import type { GrantId } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import type { Draft } from "../../store/draft.ts";
import { done, requireRow } from "../check.ts";
import type { Context } from "../context.ts";
import { rejectPipelineClaims, rejectUnreviewedCode } from "./pipeline-grant.ts";
import { endSessions } from "./session.ts";

/** How long an expired grant is still listed. */
const expiredRetentionMs = 30 * 24 * 3_600_000;
const renewedIdsMax = 20;

/**
 * Creates a grant. If a grant with the same name exists, it is replaced and its credential is revoked. Also removes
 * grants that expired long ago.
 */
export function putGrant(draft: Draft, grant: Omit<Grant, "id" | "meta">, context: Context): CommandResult {
  rejectPipelineClaims(grant);
  rejectUnreviewedCode(grant);
  for (const old of [...draft.grants()]) {
    const expiresAt = getExpiry(old);
    if (expiresAt !== undefined && getDeletionTime(draft.cluster(), expiresAt + expiredRetentionMs) <= context.now)
      draft.drop("grant", old.id);
  }
  const grants = [...draft.grants()];
  const existing = grants.find(({ name }) => name === grant.name);
  if (existing === undefined && grants.filter(({ session }) => session === undefined).length >= limits.grantsMax)
    throw invalid(`the limit of ${limits.grantsMax} grants has been reached: revoke some with \`skein access revoke\``);
  const other = grants.find(
    ({ name, credential }) =>
      name !== grant.name && credential.kind !== "oidc" && credential.digest === grant.credential.digest,
  );
  if (other !== undefined) {
    const credentialKind = other.credential.kind === "key" ? "key" : "token";
    throw invalid(
      `Credential.Digest: ${other.name} already uses this ${credentialKind}; create a new ${credentialKind} for ${grant.name}`,
    );
  }
  if (existing !== undefined) removeGrant(draft, existing.id);
  const id = context.mint<"grant">();
  const isRenewal = existing !== undefined && includesPermissions(grant, existing);
  const renewal = isRenewal && { renewedIds: [...(existing.renewedIds ?? []), existing.id].slice(-renewedIdsMax) };
  const use = expiresWhenUnused(grant) && { lastUsedAt: context.now };
  draft.put("grant", { ...use, ...grant, ...renewal, id, meta: newMeta(context.now) });
  return { id, warnings: existing === undefined ? [] : [formatReplacedWarning(existing)] };
}

/**
 * Also ends the sessions of the grant. If `id` is a session, all sessions with the same name or `user` end. The grants
 * for the email address `user` end too, because the person could otherwise sign in again.
 */
export function removeGrant(draft: Draft, id: GrantId, user?: string): CommandResult {
  const removed = requireRow(draft, "grant", id);
  draft.drop("grant", id);
  endSessions(
    draft,
    (other) =>
      other.session?.grantId === id || other.name === removed.name || (user !== undefined && isSessionOf(other, user)),
  );
  for (const other of [...draft.grants()])
    if (user !== undefined && isGrantFor(other, user)) removeGrant(draft, other.id);
  return done;
}

export function recordGrantUse(draft: Draft, id: GrantId, { now }: Context): CommandResult {
  const grant = draft.get("grant", id);
  if (grant !== undefined && isUseUnrecorded(grant, now)) draft.put("grant", { ...grant, lastUsedAt: now });
  return done;
}

function formatReplacedWarning({ name, role, credential }: Grant): string {
  if (credential.kind === "oidc")
    return `replaced the existing grant for ${name} (role ${role}); its sessions have ended`;
  const credentialKind = credential.kind === "key" ? "certificate" : "token";
  return `replaced the existing grant for ${name} (role ${role}); the previous ${credentialKind} is no longer valid`;
}
