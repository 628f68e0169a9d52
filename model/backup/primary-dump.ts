import { backupLabel } from "../labels/features/backups.ts";
import { getServiceSettings } from "../labels/settings.ts";
import type { SharedSpec } from "../service/service.ts";

/** The dumps of all primaries form one series, which is recorded under this slot, wherever the primary runs. */
export const primaryDumpSlot = 1;

/** Whether one dump of the primary replaces the backups of the individual replicas. */
export function dumpsPrimary(spec: SharedSpec): boolean {
  return backupLabel.command in spec.Labels && getServiceSettings(spec).checks.primary !== undefined;
}
