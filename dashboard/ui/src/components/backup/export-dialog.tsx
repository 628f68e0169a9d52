import { type ReactNode, useState } from "react";
import type { BackupSummary } from "../../../../../model/backup/api.ts";
import { fetchFile } from "../../data/api.ts";
import { downloadFile } from "../../data/download.ts";
import { ActionDialog } from "../action.tsx";
import { formatDateTime } from "../format.ts";
import { CheckboxField, TextField } from "../ui/form.tsx";
import { formatCommand } from "../volume/shared.tsx";
import { backupsPath } from "./status.tsx";

interface ExportDialogProps {
  readonly service: string;
  readonly backup: BackupSummary;
  readonly onClose: () => void;
}

/** Downloads a file, a directory or the dump from a backup. */
export function ExportDialog({ service, backup, onClose }: ExportDialogProps): ReactNode {
  const [pathInput, setPath] = useState("");
  const [isOneVolume, setOneVolume] = useState(false);
  const path = pathInput.trim();
  const isDump = backup.Snapshots.some(({ Volume }) => Volume === undefined);
  const hasSeveralVolumes = backup.Snapshots.length > 1;
  const query = new URLSearchParams({
    service,
    backup: backup.ID,
    ...(backup.RestorePoint === undefined && { target: backup.Target }),
    ...(path !== "" && { path }),
    ...(isOneVolume && { oneVolume: "true" }),
  });
  const run = async (signal: AbortSignal): Promise<void> => {
    const file = await fetchFile(`${backupsPath}/export?${query.toString()}`, signal);
    const name = path.split("/").findLast(Boolean) ?? service;
    // The response does not say whether the path is a directory, but a tar header has this mark.
    const isArchive = (await file.slice(257, 262).text()) === "ustar" && !name.endsWith(".tar");
    downloadFile(`${name}${isDump ? ".dump" : isArchive ? ".tar" : ""}`, [file]);
  };
  return (
    <ActionDialog
      label="Download"
      title="Download from a backup"
      description={`Saves ${isDump ? "the dump" : "a file or a directory"} from the backup of ${formatDateTime(backup.CreatedAt)}. ${service} is not affected.`}
      command={`${formatCommand("backup export --backup", backup.ID, isOneVolume && "--one-volume", service, path || undefined)} > FILE`}
      run={run}
      onClose={onClose}
    >
      {!isDump && (
        <TextField
          required={hasSeveralVolumes}
          label="Path in the container"
          placeholder={hasSeveralVolumes ? "/data/file" : "The whole volume"}
          hint="A directory is saved as a tar archive."
          rejects={/\bpaths?\b/i}
          value={pathInput}
          set={setPath}
        />
      )}
      {!isDump && hasSeveralVolumes && (
        <CheckboxField label="Leave out nested volumes" value={isOneVolume} set={setOneVolume} />
      )}
    </ActionDialog>
  );
}
