import { Database } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import type { VolumeCopy } from "../../../../../model/api/volume-responses.ts";
import type { BackupStatus } from "../../../../../model/backup/api.ts";
import { toSentence } from "../../data/error-text.ts";
import { useService } from "../../data/lookup.ts";
import { Table } from "../table.tsx";
import { ActionMenu } from "../ui/action-menu.tsx";
import { EmptyState } from "../ui/layout.tsx";
import { ServiceLinks, Timestamp, VolumeLinks } from "../volume/shared.tsx";
import { findBackupStatus } from "../volume/volumes.ts";
import { BackUpClusterState, BackUpNow } from "./run-actions.tsx";
import { LastBackup } from "./status.tsx";

const columns = {
  Service: "2fr",
  Volumes: "2fr",
  "Last backup": "14rem",
  Schedule: "2fr",
  Target: "1.5fr",
  Actions: "5rem",
};

/** Lists the services that have backup settings, and the scheduled backups of the cluster state. */
export function ScheduleTable({
  statuses,
  copies,
}: {
  readonly statuses: readonly BackupStatus[];
  readonly copies: readonly VolumeCopy[];
}): ReactNode {
  return (
    <Table
      columns={columns}
      rows={statuses}
      renderRow={(status) => <ScheduleRow key={`${status.Service}/${status.Target}`} status={status} copies={copies} />}
      empty={
        <EmptyState
          icon={Database}
          title="No services are backed up yet"
          action={
            <Link href="/volumes" className="button">
              Choose a volume
            </Link>
          }
        >
          Open a volume and select “Set up backups”.
        </EmptyState>
      }
    />
  );
}

function ScheduleRow({
  status,
  copies,
}: {
  readonly status: BackupStatus;
  readonly copies: readonly VolumeCopy[];
}): ReactNode {
  const { Service, Target, Schedule, NextRunAt, Keep, Problems } = status;
  const service = useService(Service ?? "");
  const volumes = new Set(copies.filter((copy) => findBackupStatus(copy, [status])).map(({ Name }) => Name));
  return (
    <tr>
      <th scope="row">{Service === undefined ? "Cluster state" : <ServiceLinks names={[Service]} />}</th>
      <td>{volumes.size > 0 && <VolumeLinks names={[...volumes]} />}</td>
      <td>
        <LastBackup status={status} />
      </td>
      <td>
        {Schedule ?? "On request"}
        {NextRunAt !== undefined && (
          <span className="cell-note">
            next run <Timestamp at={NextRunAt} />
          </span>
        )}
      </td>
      <td>
        {Target}
        <span className="cell-note">keeps {Keep ?? "all backups"}</span>
      </td>
      <td className="actions">
        <ActionMenu label={`Actions for ${Service ?? `the cluster state in ${Target}`}`}>
          {Service === undefined ? (
            <BackUpClusterState target={Target} />
          ) : (
            service && <BackUpNow service={service} target={Target} mode={status.Mode} />
          )}
        </ActionMenu>
      </td>
      {Problems.length > 0 && (
        <td className="row-error" colSpan={Object.keys(columns).length}>
          {Problems.map(toSentence).join("\n")}
        </td>
      )}
    </tr>
  );
}
