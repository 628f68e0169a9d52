import { assertPresent } from "../../../base/assert.ts";
import { omit } from "../../../base/collections.ts";
import type { Grant, SessionRequest } from "../../../model/cluster/access.ts";
import type { CommandResult } from "../../../model/cluster/command.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import { type OidcProvider, pipelineSessionMs } from "../../../model/cluster/oidc.ts";
import { invalid, SkeinError } from "../../../model/shared/error.ts";
import type { Draft } from "../../store/draft.ts";
import type { Context } from "../context.ts";

const sessionsMax = 2_000;
/** A user's oldest session ends when the user exceeds this number, so that one user cannot lock out the others. */
const sessionsPerUserMax = 50;

/** Stores a session as a short-lived copy of its grant, which managers then authenticate like any other grant. */
export function startSession(draft: Draft, request: SessionRequest, context: Context): CommandResult {
  const { grantId, name, credential, addresses = [] } = request;
  const { now } = context;
  const grant = draft.get("grant", grantId);
  const provider = draft.cluster()?.oidc;
  const providerSessionMs = provider?.issuer === grant?.oidc?.issuer ? provider?.sessionMs : undefined;
  const lifetimeMs = grant?.oidc?.isPipeline ? pipelineSessionMs : providerSessionMs;
  if (grant === undefined || lifetimeMs === undefined)
    throw new SkeinError("FORBIDDEN", { reason: "sign-in failed: the grant has just been changed: sign in again" });
  endSessions(draft, ({ expiresAt = 0 }) => expiresAt <= now);
  const grants = [...draft.grants()];
  if (grants.some((other) => other.credential.digest === credential.digest))
    throw invalid("Credential.Digest: the key or token is already in use: create a new one for each session");
  const own = grants.filter((other) => other.name === name).sort((a, b) => b.meta.createdAt - a.meta.createdAt);
  for (const { id } of own.slice(sessionsPerUserMax - 1)) draft.drop("grant", id);
  if ([...draft.grants()].filter(({ session }) => session !== undefined).length >= sessionsMax)
    throw invalid(`the limit of ${sessionsMax} sessions has been reached: end some with \`skein access revoke\``);
  const id = context.mint<"grant">();
  const expiresAt = Math.min(now + lifetimeMs, grant.expiresAt ?? Number.POSITIVE_INFINITY);
  const permissions = omit(grant, ["oidc", "renewedIds"]);
  draft.put("grant", {
    ...permissions,
    id,
    meta: newMeta(now),
    name,
    credential,
    expiresAt,
    session: { grantId, addresses },
  });
  return { id, warnings: [] };
}

export function endSessions(draft: Draft, isSelected: (session: Grant) => boolean): void {
  for (const grant of [...draft.grants()])
    if (grant.session !== undefined && isSelected(grant)) draft.drop("grant", grant.id);
}

/** Sets or removes the provider. A change of the issuer ends the sessions of people, but not those of pipelines. */
export function setOidcProvider(draft: Draft, provider: OidcProvider | undefined): CommandResult {
  const cluster = assertPresent(draft.cluster(), "the cluster");
  draft.put("cluster", { ...omit(cluster, ["oidc"]), ...(provider && { oidc: provider }) });
  const unusable = [...draft.grants()].filter(
    ({ oidc }) => oidc && !oidc.isPipeline && oidc.issuer !== provider?.issuer,
  );
  endSessions(draft, ({ session }) => unusable.some(({ id }) => id === session?.grantId));
  const warnings = unusable.map(
    ({ name, oidc }) => `the grant ${name} applies only to users of ${oidc?.issuer}: revoke it, or grant it again`,
  );
  return { warnings };
}
