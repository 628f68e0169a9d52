import { backupLabel, getBackupPolicy } from "../../../model/labels/features/backups.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { isDumpAmbiguous, listDumpChoices } from "./restore-plan.ts";

/** A guess could empty a volume whose files are in no backup, so a deploy must name the volume. */
export function describeUnrestorableDump(spec: ServiceSpec): string | undefined {
  const policy = getBackupPolicy(spec);
  if (policy?.command === undefined || policy.restoreCommand === undefined || !isDumpAmbiguous(spec)) return undefined;
  return `label ${backupLabel.volumes} is required, because a dump of service ${spec.Name} replaces only one of its volumes: name the database's volume (${listDumpChoices(spec).join(" or ")}); the other volumes then have no backup`;
}
