import { formatWaitTime } from "../../../base/duration.ts";
import type { BackupRun } from "../../../model/backup/run.ts";
import type { View } from "../../../model/cluster/view.ts";
import { backupLabel, getBackupPolicy } from "../../../model/labels/features/backups.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import type { ServiceId } from "../../../model/shared/id.ts";
import { isDatabaseDirectory } from "../../../model/volume/database.ts";

/** Clients commonly time out after this long. */
const longPauseMs = 30_000;

/** Warns about backups that pause the task for long, or that copy a database without a pause. */
export function listPauseWarnings(
  view: Pick<View, "backupRuns">,
  spec: ServiceSpec,
  id: ServiceId | undefined,
): readonly string[] {
  return [...describeLongPause(view, spec, id), ...[describeMissingPause(spec) ?? []].flat()];
}

export function describeMissingPause(spec: ServiceSpec): string | undefined {
  const policy = getBackupPolicy(spec);
  if (policy?.mode !== "live" || policy.command !== undefined) return undefined;
  const mount = spec.TaskTemplate.ContainerSpec.Mounts?.find(
    (each) => policy.sources.includes(each.Source ?? "") && isDatabaseDirectory(spec, each),
  );
  if (mount === undefined) return undefined;
  return `service ${spec.Name} has a database in ${mount.Target}, which may not start from a live backup: remove ${backupLabel.mode}=live, or back up a dump with ${backupLabel.dump} or ${backupLabel.command}`;
}

/** Announces the pause of the next backup if the last one was long, unless the user has chosen a limit. */
function describeLongPause(
  view: Pick<View, "backupRuns">,
  spec: ServiceSpec,
  id: ServiceId | undefined,
): readonly string[] {
  if (id === undefined || backupLabel.maxDowntime in spec.Labels || getBackupPolicy(spec)?.mode !== "pause") return [];
  let last: BackupRun | undefined;
  for (const run of view.backupRuns())
    if (run.service?.id === id && run.kind === "backup" && run.state === "complete" && run.number > (last?.number ?? 0))
      last = run;
  const { downtimeMs = 0 } = last ?? {};
  if (downtimeMs < longPauseMs) return [];
  return [
    `each backup pauses service ${spec.Name} for about ${formatWaitTime(downtimeMs)}: back up a dump with ${backupLabel.dump} or ${backupLabel.command}, or accept the pause by setting ${backupLabel.maxDowntime}`,
  ];
}
