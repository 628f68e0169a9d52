import { getDeletionTime } from "../../../model/cluster/clock-jump.ts";
import { type Cluster, getParentTokens } from "../../../model/cluster/cluster.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { invalid } from "../../../model/shared/error.ts";
import type { Draft } from "../../store/draft.ts";
import { getCluster } from "../check.ts";
import type { Context } from "../context.ts";

const maxTokens = 100;
const roles = ["worker", "manager"] as const;

/**
 * Stores the settings of a join token that was derived from one of the cluster's main tokens. Also deletes the settings
 * of expired tokens.
 */
export function addDerivedToken(
  draft: Draft,
  { role, labels, lifetimeMs }: Command & { kind: "createJoinToken" },
  { now, mint }: Context,
): CommandResult {
  const cluster = getCluster(draft);
  const unexpiredTokens = (cluster.derivedTokens ?? []).filter(
    ({ createdAt, expiresAt }) => expiresAt === undefined || getDeletionTime(cluster, expiresAt, createdAt) > now,
  );
  if (unexpiredTokens.length >= maxTokens) {
    const fix = "wait for some to expire, or revoke them with `skein swarm join-token --rotate`";
    throw invalid(`the limit of ${maxTokens} join tokens with labels or an expiry has been reached: ${fix}`);
  }
  const id = mint<"cluster">();
  const token = { id, role, labels, ...(lifetimeMs !== undefined && { createdAt: now, expiresAt: now + lifetimeMs }) };
  draft.put("cluster", { ...cluster, derivedTokens: [...unexpiredTokens, token] });
  return { id, warnings: [] };
}

/**
 * Deletes the settings of derived join tokens whose parent token has been rotated. `before` holds the tokens before the
 * rotation.
 */
export function withoutRevokedTokens(cluster: Cluster, before: Cluster["joinTokens"]): Cluster {
  const rotated = Object.fromEntries(
    roles.flatMap((role) => (cluster.joinTokens[role] === before[role] ? [] : [[role, cluster.joinTokens[role]]])),
  );
  const { derivedTokens, parentTokens } = cluster;
  return {
    ...cluster,
    ...(parentTokens && { parentTokens: { ...parentTokens, ...rotated } }),
    ...(derivedTokens && { derivedTokens: derivedTokens.filter(({ role }) => !(role in rotated)) }),
  };
}

/**
 * Replaces the standard tokens, which a removed host may have in its shell history. Tokens for automation stay valid, and
 * their secret IDs keep that host from deriving them. A random ID has the same format as the secret of a token.
 */
export function withNewJoinTokens(cluster: Cluster, { mint }: Context): Cluster {
  const replaceSecret = (token: string): string => token.slice(0, token.lastIndexOf("-") + 1) + mint<"cluster">();
  const { worker, manager } = cluster.joinTokens;
  const joinTokens = { worker: replaceSecret(worker), manager: replaceSecret(manager) };
  return { ...cluster, joinTokens, parentTokens: getParentTokens(cluster) };
}
