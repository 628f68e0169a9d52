import { CalendarClock, Rocket } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { RelativeTime } from "../components/common.tsx";
import { Problems } from "../components/problem/problems.tsx";
import { RecentRuns, RunNow } from "../components/service/runs.tsx";
import { ServiceState } from "../components/service/service-table.tsx";
import { Table } from "../components/table.tsx";
import { EmptyState, PageHeader } from "../components/ui/layout.tsx";
import { getServiceRows, isJob, type ServiceRow } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { getServicePath } from "../data/navigation.ts";
import { usePermission } from "../data/permission.ts";

const columns = { Job: "3fr", State: "8rem", Schedule: "2fr", "Next run": "7rem", "Recent runs": "5fr" };

export function JobsPage(): ReactNode {
  const rows = getServiceRows(useCluster()).filter(({ service }) => isJob(service));
  const action = usePermission("deploy") && (
    <Link href="/deploy" className="button primary">
      <Rocket /> Deploy a stack
    </Link>
  );
  const empty = (
    <EmptyState icon={CalendarClock} title="No jobs yet" action={action}>
      To create a job, set <code>mode: replicated-job</code> in the <code>deploy</code> section of a compose file. Add
      the <code>skein.schedule</code> label to run the job on a schedule.
    </EmptyState>
  );
  return (
    <>
      <PageHeader title="Jobs" description="A job runs its tasks to completion, once or on a schedule." />
      <Problems about={rows.map(({ service }) => service.id)} />
      <Table columns={columns} rows={rows} renderRow={renderJob} empty={empty} />
    </>
  );
}

function renderJob(row: ServiceRow): ReactNode {
  const { id, name, schedule, isScheduled, isStopped, nextRun, updatedAt } = row.service;
  return (
    <tr key={id}>
      <th scope="row">
        <Link href={`${getServicePath(row.service)}/${isScheduled ? "runs" : "tasks"}`}>{name}</Link>
      </th>
      <td>
        <ServiceState row={row} />
      </td>
      <td>{isScheduled ? <code>{schedule}</code> : <span className="soft">none</span>}</td>
      <td>
        {nextRun !== undefined && !isStopped && (
          <>
            in <RelativeTime at={nextRun} />
          </>
        )}
      </td>
      <td className="with-action">
        {isScheduled ? (
          <RecentRuns id={id} version={updatedAt} />
        ) : (
          <span className="soft">
            <RelativeTime at={updatedAt} /> ago
          </span>
        )}
        {!isStopped && <RunNow service={row.service} />}
      </td>
    </tr>
  );
}
