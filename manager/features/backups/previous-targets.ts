import { findBackupTarget } from "../../../model/backup/coverage.ts";
import { hasGoodBackup } from "../../../model/backup/run.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";

/* Finds the backups that stay in another target after a service's target, or the default target, has changed. */

/** Returns a hint for a user who does not find a backup in `target`, if another target has backups of the service. */
export function describeOtherTargets(view: View, name: string, target: string): string | undefined {
  const others = listTargetsWithBackups(view, name).filter((other) => other !== target);
  if (others.length === 0) return undefined;
  return `for the backups of ${name} in another target, pass ${others.map((other) => `"--target ${other}"`).join(" or ")}`;
}

/** Whether the service has backups in `target`, and none yet in the target that has replaced it. */
export function dependsOnPreviousTarget(view: View, service: Service, target: string): boolean {
  const { spec } = getServingService(service);
  const current = findBackupTarget(view, spec);
  if (service.removedAt !== undefined || current === undefined || current === target) return false;
  const schedule = view.backupSchedule(service.id);
  if (schedule?.target === current && hasGoodBackup(schedule)) return false;
  const targets = listTargetsWithBackups(view, spec.Name);
  return targets.includes(target) && !targets.includes(current);
}

function listTargetsWithBackups(view: View, name: string): readonly string[] {
  const targets = [...view.backupRuns()]
    .filter(({ kind, state, service }) => kind === "backup" && state === "complete" && service?.name === name)
    .map(({ target }) => target);
  return [...new Set(targets)].filter((target) => view.backupTarget(target) !== undefined);
}
