import { DatabaseBackup } from "lucide-react";
import type { ReactNode } from "react";
import type { VolumeCopy } from "../../../../model/api/volume-responses.ts";
import type { BackupStatus, TargetSummary } from "../../../../model/backup/api.ts";
import { getRunsVersion, RunTable, useRuns } from "../components/backup/runs.tsx";
import { ScheduleTable } from "../components/backup/schedule-table.tsx";
import { backupsPath } from "../components/backup/status.tsx";
import { AddTarget, TargetTable } from "../components/backup/targets.tsx";
import { LoadingOrError } from "../components/common.tsx";
import { Card, EmptyState, PageHeader } from "../components/ui/layout.tsx";
import { RequestErrors } from "../components/volume/shared.tsx";
import { volumesPath } from "../components/volume/volumes.ts";
import { usePermission } from "../data/permission.ts";
import { useRefreshingFetch } from "../data/refresh.ts";
import { useFetch } from "../data/use-fetch.ts";

export function BackupsPage(): ReactNode {
  return (
    <>
      <PageHeader
        title="Backups"
        description="Encrypted backups of volumes and of the cluster state. To restore a backup, open its volume."
      >
        <AddTarget />
      </PageHeader>
      <Backups />
    </>
  );
}

function Backups(): ReactNode {
  const runs = useRuns();
  const version = getRunsVersion(runs.data);
  const targets = useRefreshingFetch<readonly TargetSummary[]>(`${backupsPath}/targets`);
  const statuses = useRefreshingFetch<readonly BackupStatus[]>(backupsPath, { version });
  const copies = useFetch<readonly VolumeCopy[]>(volumesPath, version);
  const isAdmin = usePermission("admin");
  const errors = [targets.error, statuses.error, runs.error, copies.error];
  if (targets.data === undefined || statuses.data === undefined || runs.data === undefined)
    return <LoadingOrError error={errors.find(Boolean) ?? ""} />;
  if (targets.data.length === 0 && statuses.data.length === 0)
    return (
      <EmptyState icon={DatabaseBackup} title="No backup targets yet">
        {isAdmin ? "Add" : "Ask an admin to add"} an S3 bucket, an SFTP server or a shared directory as a target. Then
        open a volume and select “Set up backups”.
      </EmptyState>
    );
  return (
    <div className="storage-page">
      <RequestErrors errors={errors} />
      {statuses.data.some(({ Suspended }) => Suspended) && (
        <p className="error warning">
          Scheduled backups are suspended, because the cluster state was restored. To resume them, run{" "}
          <code>skein swarm resume</code>.
        </p>
      )}
      <Card title="Schedules">
        <ScheduleTable statuses={statuses.data} copies={copies.data ?? []} />
      </Card>
      <Card title="Targets">
        <TargetTable targets={targets.data} runs={runs.data} />
      </Card>
      <Card title="Recent runs">
        <RunTable runs={runs.data} empty="No backups have run yet." />
      </Card>
    </div>
  );
}
