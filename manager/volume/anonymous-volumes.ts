import { getBackupPolicy } from "../../model/labels/features/backups.ts";
import { getNodeVolumeSources } from "../../model/labels/volume-affinity.ts";
import type { OutsideData } from "../../model/service/outside-data.ts";
import { formatVolumeIgnoreLabel, listPaths, omitIgnoredData } from "../../model/service/outside-data.ts";
import type { ServiceSpec, TaskSpec } from "../../model/service/spec.ts";

/**
 * Returns a warning about the anonymous volumes that a task's node has reported. Many images declare a `VOLUME` that
 * is not needed. Without backups, only an anonymous volume that overlaps a named volume is likely to be a mistake.
 */
export function getAnonymousVolumeWarning(
  paths: readonly string[],
  task: TaskSpec,
  spec: ServiceSpec,
): string | undefined {
  const sources = getNodeVolumeSources(task);
  const targets = (task.ContainerSpec.Mounts ?? [])
    .filter(({ Source = "" }) => sources.includes(Source))
    .map(({ Target = "" }) => Target.replace(/\/*$/, "/"));
  const hasBackups = getBackupPolicy(spec) !== undefined;
  // The mongo image declares this volume, which only config servers use. Backups and moves still detect files in it.
  const unusedPath = targets.includes("/data/db/") ? "/data/configdb" : undefined;
  const volumes = paths
    .filter((path) => path !== unusedPath)
    .filter(
      (path) => hasBackups || targets.some((target) => `${path}/`.startsWith(target) || target.startsWith(`${path}/`)),
    )
    .map((path): OutsideData => ({ kind: "anonymous-volume", path }));
  const data = omitIgnoredData(volumes, spec);
  if (data.length === 0) return undefined;
  const fix = `copy any data out of the container and then mount a named volume at exactly that path, or set the label ${formatVolumeIgnoreLabel(data, spec)}`;
  return `the anonymous volume at ${listPaths(data)} is not backed up or moved, and the next task starts without its data: ${fix}`;
}
