import type { Instant } from "../../../base/clock.ts";
import { stateFormat } from "../../../model/cluster/cluster.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Draft } from "../draft.ts";
import { chooseDefaultTarget, recordRepositories } from "./backup-target.ts";
import { startGrantUse } from "./grant-use.ts";
import type { StateMigration } from "./migration.ts";
import { keepOpenRoutes } from "./open-routes.ts";
import { migrateReplicas } from "./replicas.ts";
import { recordOlderRoutePorts } from "./route-ports.ts";
import { migrateSwitches } from "./switches.ts";
import { releaseReusedAddresses } from "./task-addresses.ts";

/** Each migration sees the writes of the previous migrations. */
const migrations: readonly StateMigration[] = [
  recordRepositories,
  chooseDefaultTarget,
  releaseReusedAddresses,
  recordOlderRoutePorts,
  keepOpenRoutes,
  startGrantUse,
  migrateReplicas,
  migrateSwitches,
];

export function isMigrated(view: View): boolean {
  return (view.cluster()?.format ?? stateFormat) >= stateFormat;
}

/** Completes the migration of a format 1 state. Does nothing if a leader has already completed it. */
export function migrateState(draft: Draft, now: Instant): void {
  if (isMigrated(draft)) return;
  for (const migrate of migrations) migrate(draft, now);
  const cluster = draft.cluster();
  if (cluster !== undefined) draft.put("cluster", { ...cluster, format: stateFormat });
}
