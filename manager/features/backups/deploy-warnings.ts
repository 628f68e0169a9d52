import { getBackupPolicy } from "../../../model/labels/features/backups.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { describeAmbiguousDump, isDumpAmbiguous } from "./restore-plan.ts";

/* Warns at deploy time about data that a service's backups would not protect. */

/** Returns the warnings that follow from the spec alone. */
export function getBackupWarnings(spec: ServiceSpec): readonly string[] {
  const policy = getBackupPolicy(spec);
  const loadsDumps = policy?.restoreCommand !== undefined && policy.command !== undefined;
  return loadsDumps && isDumpAmbiguous(spec) ? [describeAmbiguousDump(spec)] : [];
}
