import { omit } from "../../base/collections.ts";
import { backupLabels, getBackupPolicy, hasBackupSettings } from "../labels/features/backups.ts";
import { volumeAffinityLabel } from "../labels/volume-affinity.ts";
import { volumeIgnoreLabel } from "../service/outside-data.ts";
import type { ServiceSpec } from "../service/spec.ts";

/*
 * The backup labels describe the volumes and programs of one version. During a held update, a running version that has
 * backups therefore keeps its own labels. Those labels were authorized together with that version.
 */

/** Volume affinity is included, because a replica that a backup or restore has stopped must return to its data. */
const versionLabels = [...backupLabels, volumeIgnoreLabel, volumeAffinityLabel];

/** Returns `spec` with the backup labels of the running version, if that version has backups. */
export function withBackupLabelsFrom(running: ServiceSpec, spec: ServiceSpec): ServiceSpec {
  return hasBackupSettings(running.Labels) ? copyLabels(running, spec, versionLabels) : spec;
}

/**
 * Applies a later edit of the backup labels to the running version too, unless the result is invalid for that version.
 * A restore after a failed release command may need such an edit.
 */
export function applyBackupLabelEdit(running: ServiceSpec, before: ServiceSpec, after: ServiceSpec): ServiceSpec {
  const changed = versionLabels.filter((label) => before.Labels[label] !== after.Labels[label]);
  if (changed.length === 0 || !hasBackupSettings(running.Labels)) return running;
  const edited = copyLabels(after, running, changed);
  return !hasBackupSettings(edited.Labels) || getBackupPolicy(edited) !== undefined ? edited : running;
}

function copyLabels(from: ServiceSpec, to: ServiceSpec, labels: readonly string[]): ServiceSpec {
  const copied = Object.entries(from.Labels).filter(([label]) => labels.includes(label));
  return { ...to, Labels: { ...omit(to.Labels, labels), ...Object.fromEntries(copied) } };
}
