import type { RowMigration } from "./migration.ts";

export const clusterMigration: RowMigration = {
  cluster: (cluster) => ({ ...cluster, format: 1 }),
};
