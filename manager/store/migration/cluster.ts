import { omit } from "../../../base/collections.ts";
import { clusterNameLabel, findClusterNameError } from "../../../model/cluster/name.ts";
import type { RowMigration } from "./migration.ts";

export const clusterMigration: RowMigration = {
  cluster: (cluster) => ({
    ...cluster,
    format: 1,
    // Version 0.1 accepted any name. An invalid name would block updates of the other settings.
    ...(findClusterNameError(cluster.spec?.Labels?.[clusterNameLabel] ?? "") !== undefined && {
      spec: { ...cluster.spec, Labels: omit(cluster.spec.Labels, [clusterNameLabel]) },
    }),
    // Version 0.3 did not store the start of a token's lifetime.
    ...(cluster.derivedTokens && {
      derivedTokens: cluster.derivedTokens.map((token) =>
        token.expiresAt === undefined ? token : { createdAt: cluster.meta.createdAt, ...token },
      ),
    }),
  }),
};
