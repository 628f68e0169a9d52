import type { ReactNode } from "react";
import { Link } from "wouter";
import { Heading, RelativeTime } from "../components/common.tsx";
import { RecentRuns, RunNow } from "../components/service/runs.tsx";
import { ServiceState } from "../components/service/service-table.tsx";
import { Table } from "../components/table.tsx";
import { getServiceRows, isJob, type ServiceRow } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";

const columns = { Job: "3fr", State: "8rem", Schedule: "2fr", "Next run": "7rem", "Recent runs": "5fr" };

export function JobsPage(): ReactNode {
  const rows = getServiceRows(useCluster()).filter(({ service }) => isJob(service));
  const empty = (
    <>
      No jobs yet. To create a job, run: <code>skein service create --mode replicated-job IMAGE</code>
    </>
  );
  return (
    <>
      <Heading>Jobs</Heading>
      <Table columns={columns} rows={rows} renderRow={renderJob} empty={empty} />
    </>
  );
}

function renderJob(row: ServiceRow): ReactNode {
  const { id, name, schedule, isScheduled, isStopped, nextRun, updatedAt } = row.service;
  return (
    <tr key={id}>
      <th scope="row">
        <Link href={`/services/${id}/${isScheduled ? "runs" : "tasks"}`}>{name}</Link>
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
