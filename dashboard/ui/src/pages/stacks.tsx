import { Layers, Rocket } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { mayBePreview, previewsPath, sortWithPreviews } from "../../../../client/stack/previews.ts";
import { LoadingOrError, StackLink } from "../components/common.tsx";
import { PreviewExpiry } from "../components/stack/previews.tsx";
import { formatTaskCount, LastChange, StackEndpoints, StackHealth } from "../components/stack/summary.tsx";
import { useRoutes } from "../components/stack/use-routes.ts";
import { Table } from "../components/table.tsx";
import { EmptyState, PageHeader } from "../components/ui/layout.tsx";
import { RequestErrors } from "../components/volume/shared.tsx";
import { getServiceRows, getStackNames } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { usePermission } from "../data/permission.ts";
import { usePolling } from "../data/use-polling.ts";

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
  const stacks = getStackNames(cluster);
  const { data, error } = usePolling(previewsPath, stacks.join());
  const mayDeploy = usePermission("deploy");
  // A preview must not look like an ordinary stack, because its data expires.
  if (data === undefined && error === "" && stacks.some(mayBePreview)) return <LoadingOrError />;
  const previews = data?.filter(({ Name }) => stacks.includes(Name)) ?? [];
  const rowsByStack = Map.groupBy(allRows, ({ service }) => service.stack);
  const deploy = mayDeploy && (
    <Link href="/deploy" className="button primary">
      <Rocket /> Deploy a stack
    </Link>
  );
  const renderRow = (name: string): ReactNode => {
    const rows = rowsByStack.get(name) ?? [];
    const preview = previews.find(({ Name }) => Name === name);
    const hasParent = preview !== undefined && stacks.includes(preview.Parent);
    return (
      <tr key={name}>
        <th scope="row">
          {preview === undefined ? (
            <StackLink name={name} />
          ) : (
            <span className={hasParent ? "preview-name" : "preview-name without-parent"}>
              <StackLink name={name} />
              <span className="soft">
                {hasParent ? "Preview" : `Preview of ${preview.Parent}`}, <PreviewExpiry preview={preview} />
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
        <RequestErrors errors={[routes.error, error]} />
        <Table
          columns={previews.length === 0 ? columns : { ...columns, Stack: "15rem" }}
          rows={previews.length === 0 ? stacks : sortWithPreviews(stacks, previews)}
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
