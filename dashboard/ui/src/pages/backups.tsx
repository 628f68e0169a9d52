import { DatabaseBackup, TriangleAlert } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { RunSummary } from "../../../../model/backup/api.ts";
import { Action } from "../components/action.tsx";
import { RemovedServiceBackups, useRemovedServiceRuns } from "../components/backup/removed-service.tsx";
import { getRunsVersion, RunTable, useRuns } from "../components/backup/runs.tsx";
import { ScheduleTable } from "../components/backup/schedule-table.tsx";
import { backupsPath } from "../components/backup/status.tsx";
import { AddTarget, TargetTable } from "../components/backup/targets.tsx";
import { LoadingOrError } from "../components/common.tsx";
import { Form, SelectField } from "../components/ui/form.tsx";
import { Card, EmptyState, PageHeader } from "../components/ui/layout.tsx";
import { Banner, RequestErrors } from "../components/volume/shared.tsx";
import { volumesPath } from "../components/volume/volumes.ts";
import { usePermission } from "../data/permission.ts";
import { sendChange, useRefreshingFetch } from "../data/refresh.ts";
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
  const targets = useRefreshingFetch(`${backupsPath}/targets`);
  const statuses = useRefreshingFetch(backupsPath, { version });
  const copies = useFetch(volumesPath, version);
  const isAdmin = usePermission("admin");
  const errors = [targets.error, statuses.error, runs.error, copies.error];
  if (targets.data === undefined || statuses.data === undefined || runs.data === undefined)
    return <LoadingOrError error={errors.find(Boolean) ?? ""} />;
  if (targets.data.length === 0 && statuses.data.length === 0)
    return (
      <EmptyState icon={DatabaseBackup} title="No backup targets yet">
        {isAdmin ? "Add" : "Ask an admin to add"} an S3 bucket, an SFTP server or a shared directory as a target. From
        then on, all data and the cluster state are backed up daily.
      </EmptyState>
    );
  return (
    <div className="storage-page">
      <RequestErrors errors={errors} />
      {statuses.data.some(({ Suspended }) => Suspended) && (
        <Banner tone="busy" icon={TriangleAlert} title="Scheduled backups are suspended" actions={<Resume />}>
          <p>The cluster state was restored. Unless this is a drill, resume the cluster.</p>
        </Banner>
      )}
      <Card title="Schedules">
        <ScheduleTable statuses={statuses.data} copies={copies.data ?? []} />
      </Card>
      <Card title="Targets">
        <TargetTable targets={targets.data} runs={runs.data} />
      </Card>
      <RemovedServices runs={runs.data} />
      <Card title="Recent runs">
        <RunTable runs={runs.data} empty="No backups have run yet." />
      </Card>
    </div>
  );
}

function Resume(): ReactNode {
  return (
    <Action
      requiresAdmin
      variant="danger"
      label="Resume"
      description="Resumes scheduled jobs, backups and certificate orders. Do this only if the original cluster no longer runs."
      command="skein swarm resume"
      run={(signal) => sendChange("/skein/v1/resume", { signal })}
    />
  );
}

/** Lists the backups only on request, because each list starts restic on a node. */
function RemovedServices({ runs }: { readonly runs: readonly RunSummary[] }): ReactNode {
  const [name, setName] = useState("");
  const removed = useRemovedServiceRuns(runs);
  const selected = removed.find(({ Service }) => Service === name);
  if (removed.length === 0) return undefined;
  return (
    <>
      <Form>
        <SelectField
          label="Backups of removed services"
          value={name}
          set={setName}
          options={[{ value: "", label: "Select a service" }, ...removed.flatMap(({ Service }) => Service ?? [])]}
        />
      </Form>
      {selected && <RemovedServiceBackups run={selected} />}
    </>
  );
}
