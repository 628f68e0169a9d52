import { omit } from "../../../base/collections.ts";
import { findBackupTarget } from "../../../model/backup/coverage.ts";
import { dumpsPrimary } from "../../../model/backup/primary-dump.ts";
import { hasGoodBackup } from "../../../model/backup/run.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getStackName } from "../../../model/image/lookup.ts";
import { backupLabel, backupLabels, hasBackupSettings } from "../../../model/labels/features/backups.ts";
import { getMinAvailable, minAvailableLabel } from "../../../model/labels/min-available.ts";
import { parseSchedule, scheduleLabel, suspendScheduleLabel } from "../../../model/labels/schedule.ts";
import { dependsOnLabel } from "../../../model/labels/stack.ts";
import { getNodeVolumeSources } from "../../../model/labels/volume-affinity.ts";
import { getServingService } from "../../../model/release/hold.ts";
import { getMode, type Service, type SharedSpec } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { precondition } from "../../../model/shared/error.ts";
import { previewFileName } from "../../../model/shared/preview.ts";
import type { Preview } from "../../../model/stack/preview.ts";

/* Derives the specs of a preview from the specs in its compose files. */

/** The backup labels that a restore reads. None of them starts a run. */
const restoreLabels: readonly string[] = [
  backupLabel.to,
  backupLabel.mode,
  backupLabel.dump,
  backupLabel.command,
  backupLabel.restoreCommand,
  backupLabel.verifyCommand,
  backupLabel.volumes,
  backupLabel.timeout,
];

function isCopyLabel(label: string): boolean {
  return backupLabels.includes(label) || /^skein\.standby(\.|$)/.test(label);
}

/** Returns the labels that a service of the preview must not have. */
export function listDisabledLabels({ Labels }: ServiceSpec, { parentData }: Preview): readonly string[] {
  const allowed = parentData === "restoring" ? restoreLabels : [];
  return [
    ...Object.keys(Labels).filter((label) => isCopyLabel(label) && !allowed.includes(label)),
    ...(parseSchedule(Labels)?.suspend === false ? [scheduleLabel] : []),
  ];
}

/** A schedule is suspended instead of removed, because a job without a schedule would run during the deploy. */
export function toPreviewSpec(spec: ServiceSpec): ServiceSpec {
  const Labels = Object.fromEntries(Object.entries(spec.Labels).filter(([label]) => !isCopyLabel(label)));
  return {
    ...withoutReservedCapacity(spec),
    Labels: {
      ...Labels,
      ...(scheduleLabel in Labels && { [suspendScheduleLabel]: "true" }),
      ...(delaysDrains(spec) && { [minAvailableLabel]: "0" }),
    },
  };
}

/** A broken pull request must not keep a node from being drained for a reboot. */
export function delaysDrains(spec: SharedSpec): boolean {
  return getMinAvailable(spec) > 0;
}

/** The reservations of a few previews could leave no capacity for an update or a failover of production. */
export function reservesCapacity({ TaskTemplate }: ServiceSpec): boolean {
  const { NanoCPUs = 0, MemoryBytes = 0 } = TaskTemplate.Resources?.Reservations ?? {};
  return NanoCPUs > 0 || MemoryBytes > 0;
}

/** Generic resources stay, because a task gets a device such as a GPU only by reserving it. */
function withoutReservedCapacity(spec: ServiceSpec): ServiceSpec {
  if (!reservesCapacity(spec)) return spec;
  const { Resources } = spec.TaskTemplate;
  const Reservations = omit(Resources?.Reservations ?? {}, ["NanoCPUs", "MemoryBytes"]);
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Resources: { ...Resources, Reservations } } };
}

/** A service with default backups may be too new to have a backup, which must not fail the whole preview. */
function findRestorableTarget(view: View, service: Service): string | undefined {
  const { spec } = getServingService(service);
  const hasBackups = hasBackupSettings(spec.Labels) || hasGoodBackup(view.backupSchedule(service.id));
  return hasBackups ? findBackupTarget(view, spec) : undefined;
}

/**
 * Returns the temporary services that receive the parent's backups. They have no replicas, routes or release commands.
 * Their backup settings are the parent's, because those settings match the backups.
 */
export function toRestoreSpecs(
  view: View,
  stack: string,
  parent: string,
  specs: readonly ServiceSpec[],
): readonly ServiceSpec[] {
  const restored = specs.flatMap((spec): ServiceSpec | [] => {
    const key = spec.Name.slice(stack.length + 1);
    const source = view.serviceByName(`${parent}_${key}`);
    const sourceSpec = source && getServingService(source).spec;
    const target = source && findRestorableTarget(view, source);
    if (sourceSpec === undefined || getStackName(sourceSpec.Labels) !== parent || target === undefined) return [];
    const mode = getMode(spec.Mode);
    const replicas = mode.kind === "replicated" ? mode.replicas : 0;
    if (replicas === 0 || getNodeVolumeSources(spec.TaskTemplate).length === 0) return [];
    if (replicas > 1 && dumpsPrimary(sourceSpec))
      throw precondition(
        `the backups of service ${sourceSpec.Name} can be restored into only one replica: set services.${key}.deploy.replicas to 1 in ${previewFileName}`,
      );
    const settings = Object.entries(sourceSpec.Labels)
      .filter(([label]) => restoreLabels.includes(label))
      .map(([label, value]) => [
        label,
        label === backupLabel.volumes ? value.replaceAll(`${parent}_`, `${stack}_`) : value,
      ]);
    const own = Object.entries(spec.Labels).filter(
      ([label]) => !label.startsWith("skein.") && label !== dependsOnLabel,
    );
    const Labels = Object.fromEntries([...own, ...settings, [backupLabel.to, target]]);
    return { ...omit(spec, ["EndpointSpec"]), Labels, Mode: { Replicated: { Replicas: 0 } } };
  });
  if (restored.length > 0) return restored;
  throw precondition(
    `no service of the preview has a volume and backups in stack ${parent}: set up backups first, or deploy without --from-backup`,
  );
}
