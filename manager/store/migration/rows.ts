import type { Rows, TableName } from "../../../model/cluster/view.ts";
import { clusterMigration } from "./cluster.ts";
import type { RowMigration } from "./migration.ts";

/** Each migration receives the result of the previous migration. */
const migrations: readonly RowMigration[] = [clusterMigration];

/** Converts a row of format 1 to today's type. Logs, snapshots and cluster backups all pass through this function. */
export function migrateRow<Table extends TableName>(table: Table, row: Rows[Table]): Rows[Table] {
  return migrations.reduce((current, migration) => migration[table]?.(current) ?? current, row);
}
