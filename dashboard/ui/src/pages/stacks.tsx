import { Layers, Plus } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { LoadingOrError, StackLink } from "../components/common.tsx";
import { formatTaskCount, LastChange, StackEndpoints, StackHealth } from "../components/stack/summary.tsx";
import { useRoutes } from "../components/stack/use-routes.ts";
import { Table } from "../components/table.tsx";
import { EmptyState, PageHeader } from "../components/ui/layout.tsx";
import { RequestErrors } from "../components/volume/shared.tsx";
import { getServiceRows, getStackNames } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { usePermission } from "../data/permission.ts";

const columns = {
  Stack: "2fr",
  Health: "10rem",
  Services: "6rem",
  Tasks: "6rem",
  "URLs and ports": "4fr",
  "Last change": "8rem",
};

export function StacksPage(): ReactNode {
  const cluster = useCluster();
  const allRows = getServiceRows(cluster);
  const routes = useRoutes(allRows);
  const mayDeploy = usePermission("deploy");
  if (!cluster.isLoaded) return <LoadingOrError />;
  const byStack = Map.groupBy(allRows, ({ service }) => service.stack);
  const renderRow = (name: string): ReactNode => {
    const rows = byStack.get(name) ?? [];
    return (
      <tr key={name}>
        <th scope="row">
          <StackLink name={name} />
        </th>
        <td>
          <StackHealth rows={rows} />
        </td>
        <td data-label="Services">{rows.length}</td>
        <td data-label="Tasks">{formatTaskCount(rows)}</td>
        <td>
          <StackEndpoints rows={rows} routes={routes.data ?? []} max={3} />
        </td>
        <td data-label="Changed">
          <LastChange rows={rows} />
        </td>
      </tr>
    );
  };
  return (
    <>
      <PageHeader title="Stacks">
        {mayDeploy && (
          <Link href="/deploy" className="button primary">
            <Plus /> Deploy a stack
          </Link>
        )}
      </PageHeader>
      <div className="storage-page">
        <RequestErrors errors={[routes.error]} />
        <Table
          columns={columns}
          rows={getStackNames(cluster)}
          renderRow={renderRow}
          empty={
            <EmptyState icon={Layers} title="No stacks yet">
              A stack is a group of services that are deployed together from a compose file.{" "}
              {mayDeploy && "Select “Deploy a stack” to paste or upload the file."}
            </EmptyState>
          }
        />
      </div>
    </>
  );
}
