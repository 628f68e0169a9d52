import type { RowMigration } from "./migration.ts";

export const clusterMigration: RowMigration = {
  cluster: (cluster) => ({
    ...cluster,
    format: 1,
    // Version 0.3 did not store the start of a token's lifetime.
    ...(cluster.derivedTokens && {
      derivedTokens: cluster.derivedTokens.map((token) =>
        token.expiresAt === undefined ? token : { createdAt: cluster.meta.createdAt, ...token },
      ),
    }),
  }),
};
