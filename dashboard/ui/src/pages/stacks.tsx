import { Layers, Rocket } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { sortWithPreviews } from "../../../../client/stack/previews.ts";
import { LoadingOrError, StackLink } from "../components/common.tsx";
import { PreviewExpiry, usePreviews } from "../components/stack/previews.tsx";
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
  Health: "12rem",
  Services: "6rem",
  Tasks: "6rem",
  "URLs and ports": "4fr",
  "Last change": "8rem",
};

export function StacksPage(): ReactNode {
  const cluster = useCluster();
  const allRows = getServiceRows(cluster);
  const routes = useRoutes(allRows);
  const previews = usePreviews();
  const mayDeploy = usePermission("deploy");
  if (!cluster.isLoaded) return <LoadingOrError />;
  const rowsByStack = Map.groupBy(allRows, ({ service }) => service.stack);
  const deploy = mayDeploy && (
    <Link href="/deploy" className="button primary">
      <Rocket /> Deploy a stack
    </Link>
  );
  const renderRow = (name: string): ReactNode => {
    const rows = rowsByStack.get(name) ?? [];
    const preview = previews.find(({ Name }) => Name === name);
    return (
      <tr key={name}>
        <th scope="row">
          {preview === undefined ? (
            <StackLink name={name} />
          ) : (
            <span className="preview-name">
              <StackLink name={name} />
              <span className="soft">
                Preview, <PreviewExpiry preview={preview} />
              </span>
            </span>
          )}
        </th>
        <td>
          <StackHealth rows={rows} />
        </td>
        <td>{rows.length}</td>
        <td>{formatTaskCount(rows)}</td>
        <td>
          <StackEndpoints rows={rows} routes={routes.data ?? []} max={3} />
        </td>
        <td>
          <LastChange rows={rows} />
        </td>
      </tr>
    );
  };
  return (
    <>
      <PageHeader title="Stacks" description="A stack is a group of services that are deployed from one compose file.">
        {deploy}
      </PageHeader>
      <div className="storage-page">
        <RequestErrors errors={[routes.error]} />
        <Table
          columns={previews.length === 0 ? columns : { ...columns, Stack: "15rem" }}
          rows={previews.length === 0 ? getStackNames(cluster) : sortWithPreviews(getStackNames(cluster), previews)}
          renderRow={renderRow}
          empty={
            <EmptyState icon={Layers} title="No stacks yet" action={deploy}>
              {mayDeploy
                ? "Paste or upload a compose file to deploy your first stack."
                : "Stacks appear here after a user with the deploy role deploys them."}
            </EmptyState>
          }
        />
      </div>
    </>
  );
}
