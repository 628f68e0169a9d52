import { DatabaseBackup, ShieldCheck } from "lucide-react";
import type { ReactNode } from "react";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { BackupMode, BackupSummary, RunRequest } from "../../../../../model/backup/api.ts";
import { sendChange } from "../../data/refresh.ts";
import { Action } from "../action.tsx";
import { formatDateTime } from "../format.ts";
import { formatCommand } from "../volume/shared.tsx";
import { backupsPath } from "./status.tsx";

export const backupModeDescriptions: Readonly<Record<BackupMode, string>> = {
  pause: "The task is paused briefly while the last changes are copied.",
  stop: "The task is stopped while the last changes are copied, and then starts again.",
  live: "The task keeps running, so files that change during the backup may be inconsistent.",
  command: "The task keeps running, and the output of the dump command is stored.",
};

interface BackUpNowProps {
  readonly service: LiveService;
  readonly target: string;
  readonly mode: BackupMode | undefined;
  readonly variant?: "primary" | "default";
}

export function BackUpNow({ service, target, mode = "pause", variant = "default" }: BackUpNowProps): ReactNode {
  return (
    <Action
      label="Back up now"
      icon={DatabaseBackup}
      variant={variant}
      stack={service.stack}
      description={`Backs up the volumes of ${service.name} to ${target}. ${backupModeDescriptions[mode]}`}
      command={formatCommand("backup run", service.name)}
      run={(signal) => sendChange(`/skein/v1/services/${service.id}/backup`, { signal })}
    />
  );
}

export function BackUpClusterState({ target }: { readonly target: string }): ReactNode {
  return (
    <Action
      requiresAdmin
      label="Back up cluster state"
      icon={DatabaseBackup}
      description={`Stores an encrypted copy of the cluster state in ${target}. It contains services, networks, secrets and configs, but no volume data.`}
      command={formatCommand("backup run --cluster --target", target)}
      run={(signal) => sendChange(`${backupsPath}/targets/${encodeURIComponent(target)}/backup`, { signal })}
    />
  );
}

/**
 * Returns the slot of the replica that the backup was made from. Returns undefined unless the service has several
 * replicas.
 */
export function getBackupSlot({ replicas = 1 }: LiveService, { Slot }: BackupSummary): number | undefined {
  return replicas > 1 ? Slot : undefined;
}

export function VerifyBackup({
  service,
  backup,
}: {
  readonly service: LiveService;
  readonly backup: BackupSummary;
}): ReactNode {
  const slot = getBackupSlot(service, backup);
  const body: RunRequest = { Backup: backup.ID, ...(slot !== undefined && { Slot: slot }) };
  return (
    <Action
      label="Verify"
      title="Verify backup"
      icon={ShieldCheck}
      stack={service.stack}
      description={`Restores the backup from ${formatDateTime(backup.CreatedAt)} into scratch volumes, and runs the verification command if the service has one. ${service.name} is not affected, but its node needs disk space for a second copy of the data.`}
      command={formatCommand("backup verify --backup", backup.ID, slot !== undefined && `--slot=${slot}`, service.name)}
      run={(signal) => sendChange(`/skein/v1/services/${service.id}/verify`, { body, signal })}
    />
  );
}
