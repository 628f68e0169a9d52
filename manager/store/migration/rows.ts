import type { Rows, TableName } from "../../../model/cluster/view.ts";
import { alertMigration } from "./alert.ts";
import { backupMigration } from "./backup.ts";
import { certificateMigration } from "./certificate.ts";
import { clusterMigration } from "./cluster.ts";
import type { RowMigration } from "./migration.ts";
import { nameserverMigration } from "./nameservers.ts";
import { nodeMigration } from "./node.ts";
import { serviceMigration } from "./service.ts";
import { stackMigration } from "./stack.ts";
import { standbyMigration } from "./standby.ts";
import { taskMigration } from "./task.ts";
import { volumeMigration } from "./volume.ts";

/** Each migration receives the result of the previous migration. */
const migrations: readonly RowMigration[] = [
  clusterMigration,
  nodeMigration,
  taskMigration,
  serviceMigration,
  nameserverMigration,
  volumeMigration,
  standbyMigration,
  stackMigration,
  alertMigration,
  backupMigration,
  certificateMigration,
];

/** Converts a row of format 1 to today's type. Logs, snapshots and cluster backups all pass through this function. */
export function migrateRow<Table extends TableName>(table: Table, row: Rows[Table]): Rows[Table] {
  return migrations.reduce((current, migration) => migration[table]?.(current) ?? current, row);
}
