import { DatabaseBackup, Settings } from "lucide-react";
import type { ReactNode } from "react";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { BackupList, BackupStatus } from "../../../../../model/backup/api.ts";
import type { FetchState } from "../../data/use-fetch.ts";
import { DetailList } from "../common.tsx";
import { Callout } from "../resource/callout.tsx";
import { DialogButton } from "../ui/dialog-button.tsx";
import { Card, EmptyState } from "../ui/layout.tsx";
import { Timestamp } from "../volume/shared.tsx";
import { BackupTable, type RestoreOptions } from "./backup-table.tsx";
import { RestoreFromDialog } from "./restore-from-dialog.tsx";
import { BackupSettingsDialog } from "./settings-dialog.tsx";

function SettingsButton({ service, label }: { readonly service: LiveService; readonly label: string }): ReactNode {
  return (
    <DialogButton
      label={label}
      icon={Settings}
      stack={service.stack}
      renderDialog={(onClose) => <BackupSettingsDialog service={service} onClose={onClose} />}
    />
  );
}

/**
 * The card for a volume that the service does not back up. `isExcluded` is true if the service backs up its other
 * volumes.
 */
export function BackupSetupCard({
  service,
  isExcluded,
}: {
  readonly service: LiveService;
  readonly isExcluded: boolean;
}): ReactNode {
  return (
    <Card title="Backups">
      <EmptyState
        icon={DatabaseBackup}
        title="This volume is not backed up"
        action={<SettingsButton service={service} label="Set up backups" />}
      >
        {isExcluded
          ? `The backups of ${service.name} include only its other volumes. Add this volume to the list under “More settings”.`
          : "If the node's disk fails, the data in this volume will be lost. Choose a backup target and a schedule."}
      </EmptyState>
    </Card>
  );
}

interface BackupListProps {
  /** Undefined if the volume has only restore points, or backups from before they were turned off. */
  readonly status: BackupStatus | undefined;
  readonly list: FetchState<BackupList>;
  readonly restore: RestoreOptions;
}

/** Shows a service's backup settings, its backups and its restore points. */
export function BackupListCard({ status, list, restore }: BackupListProps): ReactNode {
  const { service, getKind } = restore;
  const actions = status && (
    <>
      <DialogButton
        label="Use another service's backup"
        stack={service.stack}
        renderDialog={(onClose) => (
          <RestoreFromDialog service={service} target={status.Target} getKind={getKind} onClose={onClose} />
        )}
      />
      <SettingsButton service={service} label="Backup settings" />
    </>
  );
  return (
    <Card title="Backups" actions={actions ?? <SettingsButton service={service} label="Set up backups" />}>
      {status === undefined ? (
        <Callout level="warning">No new backups of this volume are made.</Callout>
      ) : (
        <BackupSettings status={status} />
      )}
      <BackupTable name={service.name} stack={service.stack} list={list} restore={restore} />
    </Card>
  );
}

function BackupSettings({ status }: { readonly status: BackupStatus }): ReactNode {
  const { Target, Schedule = "On request", Keep = "All backups", Mode, NextRunAt, LastVerifiedAt } = status;
  return (
    <DetailList
      details={{
        Target,
        Schedule,
        "Next backup": NextRunAt && <Timestamp at={NextRunAt} />,
        Retention: Keep,
        "Consistency mode": Mode,
        "Last verification": LastVerifiedAt === undefined ? "Never" : <Timestamp at={LastVerifiedAt} />,
      }}
    />
  );
}
