import { getBackupPolicy } from "../../../model/labels/features/backups.ts";
import { isDataBindMount } from "../../../model/service/mount-kind.ts";
import {
  formatVolumeIgnoreLabel,
  listPaths,
  type OutsideData,
  omitIgnoredData,
} from "../../../model/service/outside-data.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { describeAmbiguousDump, findDumpSources } from "./restore-plan.ts";

/* Warns at deploy time about data that a service's backups would not protect. */

/** Returns the warnings that follow from the spec alone. */
export function getBackupWarnings(spec: ServiceSpec): readonly string[] {
  const policy = getBackupPolicy(spec);
  if (policy === undefined) return [];
  const mounts = (spec.TaskTemplate.ContainerSpec.Mounts ?? [])
    .filter(isDataBindMount)
    .map(({ Target = "" }): OutsideData => ({ kind: "bind-mount", path: Target }));
  const data = omitIgnoredData(mounts, spec);
  const fix = `use a named volume, make the mount read-only, or set the label ${formatVolumeIgnoreLabel(data, spec)}`;
  return [
    ...(data.length > 0
      ? [`the backups of service ${spec.Name} cannot include the bind mount ${listPaths(data)}: ${fix}`]
      : []),
    ...(policy.restoreCommand !== undefined && policy.command !== undefined && findDumpSources(spec) === undefined
      ? [describeAmbiguousDump(spec)]
      : []),
  ];
}
