import type { View } from "../cluster/view.ts";
import {
  type BackupPolicy,
  backupLabel,
  getBackupPolicy,
  hasBackupSettings,
  isBackupOff,
  parseBackupPolicy,
  requireEligibleService,
} from "../labels/features/backups.ts";
import type { ServiceSpec } from "../service/spec.ts";
import { precondition } from "../shared/error.ts";
import { findPreview } from "../stack/preview.ts";

/* Decides which target receives a service's backups. A service needs no label for that if there is a default target. */

type TargetView = Pick<View, "backupTargets" | "stack">;

export function findDefaultTarget(view: Pick<View, "backupTargets">): string | undefined {
  return [...view.backupTargets()].find(({ isDefault }) => isDefault)?.id;
}

/** Returns the name of the service's target, whether or not the service has data yet. */
export function findBackupTarget(view: TargetView, spec: ServiceSpec): string | undefined {
  const { Labels } = spec;
  if (isBackupOff(Labels)) return undefined;
  if (backupLabel.to in Labels) return Labels[backupLabel.to];
  const target = findDefaultTarget(view);
  if (target === undefined || findPreview(view, Labels) !== undefined) return undefined;
  return hasBackupSettings(Labels) || getBackupPolicy(spec) !== undefined ? target : undefined;
}

/** Throws PRECONDITION if the service has no backups, and INVALID if it cannot have any. */
export function requireBackupPolicy(view: TargetView, spec: ServiceSpec): BackupPolicy & { readonly target: string } {
  const subject = `service ${spec.Name} has no backups`;
  if (isBackupOff(spec.Labels)) throw precondition(`${subject}: remove the label ${backupLabel.off}=off`);
  requireEligibleService(spec, subject);
  const [policy, target] = [parseBackupPolicy(spec), findBackupTarget(view, spec)];
  if (policy !== undefined && target !== undefined) return { ...policy, target };
  if (findPreview(view, spec.Labels) !== undefined) throw precondition(`${subject}, because it belongs to a preview`);
  throw precondition(`${subject}: an admin can turn them on with "${formatSetupCommand(view)}"`);
}

/** Returns the command that gives the cluster a default target. */
export function formatSetupCommand(view: Pick<View, "backupTargets">): string {
  const [target] = view.backupTargets();
  return target === undefined
    ? "skein backup target add NAME URL"
    : `skein backup target update --default ${target.id}`;
}
