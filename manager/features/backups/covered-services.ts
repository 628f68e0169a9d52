import type { Instant } from "../../../base/clock.ts";
import type { Problem } from "../../../model/api/live.ts";
import { findBackupTarget, findDefaultTarget, formatSetupCommand } from "../../../model/backup/coverage.ts";
import type { View } from "../../../model/cluster/view.ts";
import { type Volume, volumeId } from "../../../model/cluster/volume.ts";
import { backupLabel, getBackupPolicy, hasBackupSettings } from "../../../model/labels/features/backups.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { findPreview } from "../../../model/stack/preview.ts";
import { normalizePath } from "../../../model/volume/data-mount.ts";
import { isRuntimeDirectory } from "../../../model/volume/transient-path.ts";
import { listCopiedMounts } from "../../volume/copied-mounts.ts";

/* Finds the services that have scheduled backups, and those that need backups but have no target. */

/**
 * Returns the target of the service's scheduled backups. Without backup settings, the schedule starts with the service's
 * first file. It then stays, so that the loss of the data does not also end the alerts.
 */
export function findScheduledTarget(view: View, service: Service): string | undefined {
  const { spec } = getServingService(service);
  const target = isHidden(service) ? undefined : findBackupTarget(view, spec);
  if (target === undefined || hasBackupSettings(spec.Labels)) return target;
  const copies = listWrittenCopies(view, service);
  const hasSchedule = copies.length > 0 && view.backupSchedule(service.id) !== undefined;
  return hasSchedule || copies.some(hasFiles) ? target : undefined;
}

/** Reports all services in one problem, because one command fixes them all. */
export function findUnprotectedData(view: View, now: Instant): readonly Problem[] {
  if (findDefaultTarget(view) !== undefined) return [];
  const services = [...view.services()].filter((service) => {
    if (isHidden(service) || !hasWrittenFiles(view, service)) return false;
    const { spec } = getServingService(service);
    const policy = getBackupPolicy(spec);
    return policy !== undefined && policy.target === undefined && findPreview(view, spec.Labels) === undefined;
  });
  if (services.length === 0) return [];
  const names = services.map(({ spec }) => spec.Name).sort();
  const list = `${names.slice(0, 10).join(", ")}${names.length > 10 ? ` and ${names.length - 10} more` : ""}`;
  return [
    {
      id: "backup-missing",
      level: "warning",
      about: { kind: "swarm", id: "", name: "backups" },
      title: "Some data has no backup",
      cause: `the cluster has no default backup target for ${list}; for data that needs no backup, set the label ${backupLabel.off}=off`,
      since: services.reduce((earliest, { meta }) => Math.min(earliest, meta.createdAt), now),
      command: formatSetupCommand(view),
    },
  ];
}

export function hasWrittenFiles(view: View, service: Service): boolean {
  return listWrittenCopies(view, service).some(hasFiles);
}

function isHidden({ removedAt, attachedTo }: Service): boolean {
  return removedAt !== undefined || attachedTo !== undefined;
}

function hasFiles(copy: Volume | undefined): boolean {
  return copy?.content === "data";
}

/** Returns an entry for each data directory that a replica writes to. The copy is undefined until its node reports it. */
function listWrittenCopies(view: View, row: Service): readonly (Volume | undefined)[] {
  return [...view.replicasOf(row.id)].flatMap(({ slot, nodeId, mounts }) => {
    if (mounts.length === 0) return [];
    const service = getServingService(row);
    const { Mounts = [] } = service.spec.TaskTemplate.ContainerSpec;
    const readOnly = Mounts.flatMap(({ ReadOnly, Target }) => (ReadOnly === true ? normalizePath(Target) : []));
    return listCopiedMounts(view, service, slot, nodeId)
      .filter(({ target }) => !readOnly.includes(target) && !isRuntimeDirectory(target))
      .map(({ name }) => view.volume(volumeId(nodeId, name)));
  });
}
