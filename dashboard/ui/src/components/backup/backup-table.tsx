import { Download, History } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { BackupList, BackupSummary } from "../../../../../model/backup/api.ts";
import { toSentence } from "../../data/error-text.ts";
import { usePermission } from "../../data/permission.ts";
import { type FetchState, useFetch } from "../../data/use-fetch.ts";
import { Badge, LoadingOrError } from "../common.tsx";
import { formatBytes, formatDateTime } from "../format.ts";
import { Table } from "../table.tsx";
import { ActionMenu } from "../ui/action-menu.tsx";
import { DialogButton } from "../ui/dialog-button.tsx";
import { RequestErrors, Timestamp } from "../volume/shared.tsx";
import { ExportDialog } from "./export-dialog.tsx";
import { RestoreDialog, type RestoreKind } from "./restore-dialog.tsx";
import { getBackupSlot, VerifyBackup } from "./run-actions.tsx";
import { backupsPath } from "./status.tsx";

/**
 * Lists the backups of a service in `target`, or else its restore points and the backups in its own target. Listing
 * starts restic on a node, so the list is fetched again only when `version` changes.
 */
export function useBackups(service: string, target: string | undefined, version: string): FetchState<BackupList> {
  const query = new URLSearchParams({ service, warnings: "true", ...(target ? { target } : { points: "true" }) });
  return useFetch(`${backupsPath}/snapshots?${query.toString()}`, version);
}

export interface RestoreOptions {
  readonly service: LiveService;
  /** Set if the backups are not in the service's own target. */
  readonly target: string | undefined;
  /** Returns the operation that is needed to restore this backup: a restore or a recovery. */
  readonly getKind: (backup: BackupSummary) => RestoreKind;
}

interface BackupTableProps {
  readonly name: string;
  readonly stack: string;
  readonly list: FetchState<BackupList>;
  /** Absent if the service was removed. */
  readonly restore?: RestoreOptions;
}

const initialBackupCount = 10;

export function BackupTable({ name, stack, list, restore }: BackupTableProps): ReactNode {
  const [showsAll, setShowsAll] = useState(false);
  const mayRestore = usePermission("deploy", stack);
  // A run that has just ended may have made the first backup.
  if (list.data === undefined || (list.isRefreshing && list.data.Backups.length === 0))
    return <LoadingOrError error={list.error} />;
  const { Backups: backups, Warnings: warnings } = list.data;
  const renderRow = (backup: BackupSummary): ReactNode => {
    const slot = restore && getBackupSlot(restore.service, backup);
    return (
      <tr key={backup.ID}>
        <th scope="row">
          {formatDateTime(backup.CreatedAt)}
          <span className="cell-note">
            <Timestamp at={backup.CreatedAt} />
          </span>
        </th>
        <td>
          <code title={backup.ID}>{backup.ID.slice(0, 12)}</code>
          {backup.RestorePoint && <span className="cell-note">restore point ({backup.RestorePoint})</span>}
        </td>
        <td>
          {backup.Snapshots.map(({ Volume = "dump" }) => Volume).join(", ")}{" "}
          {backup.Warnings && <Badge tone="busy">check before use</Badge>}
          {backup.IsFromReplacedManager && <span className="cell-note">made by a replaced manager</span>}
          {slot !== undefined && <span className="cell-note">replica {slot}</span>}
          {backup.Hostnames && <span className="cell-note">only on {backup.Hostnames.join(", ")}</span>}
        </td>
        <td>{backup.Bytes === undefined ? <span className="soft">unknown</span> : formatBytes(backup.Bytes)}</td>
        {mayRestore && (
          <td className="actions">
            {restore && <RestoreButtons backup={backup} backups={backups} {...restore} />}
            <ActionMenu label={`Actions for backup ${backup.ID.slice(0, 12)}`}>
              <DialogButton
                label="Download"
                icon={Download}
                stack={stack}
                renderDialog={(onClose) => <ExportDialog service={name} backup={backup} onClose={onClose} />}
              />
            </ActionMenu>
          </td>
        )}
        {backup.Warnings && (
          <td className="row-error" colSpan={Object.keys(columns).length}>
            {backup.Warnings.map(toSentence).join("\n")}
          </td>
        )}
      </tr>
    );
  };
  const columns = {
    Created: "2.5fr",
    ID: "11rem",
    Contents: "2.5fr",
    Size: "6rem",
    ...(mayRestore && { Actions: restore ? "17rem" : "5rem" }),
  };
  return (
    <>
      <RequestErrors errors={[list.error, ...warnings.map(toSentence)]} />
      <Table
        columns={columns}
        rows={showsAll ? backups : backups.slice(0, initialBackupCount)}
        renderRow={renderRow}
        empty={warnings.length > 0 ? "No backups were found." : "This service has no backups yet."}
      />
      {!showsAll && backups.length > initialBackupCount && (
        <button type="button" className="show-all" onClick={() => setShowsAll(true)}>
          Show all {backups.length} backups
        </button>
      )}
    </>
  );
}

function RestoreButtons(
  props: RestoreOptions & { readonly backup: BackupSummary; readonly backups: readonly BackupSummary[] },
): ReactNode {
  const { service, target, getKind, backup, backups } = props;
  const kind = getKind(backup);
  return (
    <>
      {kind === "restore" && target === undefined && backup.RestorePoint === undefined && (
        <VerifyBackup service={service} backup={backup} />
      )}
      <DialogButton
        label={kind === "restore" ? "Restore" : "Recover"}
        icon={History}
        className="danger"
        stack={service.stack}
        renderDialog={(onClose) => (
          <RestoreDialog
            {...{ kind, service, target, onClose }}
            backups={backups.filter((other) => getKind(other) === kind)}
            initialId={backup.ID}
          />
        )}
      />
    </>
  );
}
