import type { ReactNode } from "react";
import type { PreviewSummary } from "../../../../model/stack/preview.ts";
import { LazyBoundary } from "../components/boundary.tsx";
import { DetailList, NotFound, StackLink } from "../components/common.tsx";
import { Problems } from "../components/problem/problems.tsx";
import { ServiceTable } from "../components/service/service-table.tsx";
import { StackMap } from "../components/service/stack-map.tsx";
import { StackActions } from "../components/stack/actions.tsx";
import { EditStackButton } from "../components/stack/edit-button.tsx";
import { StackHistory } from "../components/stack/history.tsx";
import { PreviewExpiry, PreviewList, usePreviews } from "../components/stack/previews.tsx";
import { UnfinishedRevision } from "../components/stack/progress.tsx";
import { RemoveStack } from "../components/stack/remove.tsx";
import { StackResources } from "../components/stack/resources.tsx";
import { formatTaskCount, LastChange, StackEndpoints, StackHealth } from "../components/stack/summary.tsx";
import { useRoutes } from "../components/stack/use-routes.ts";
import { Tabs } from "../components/tabs.tsx";
import { StackLogs } from "../components/task/logs.tsx";
import { Card, PageHeader } from "../components/ui/layout.tsx";
import { RequestErrors } from "../components/volume/shared.tsx";
import { ComposeText } from "../compose/lazy.ts";
import { getServiceRows, getStackNames, type ServiceRow } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { getStackPath } from "../data/navigation.ts";
import { sortByDistanceFromPublishedPorts } from "../data/stack-graph.ts";

/** The first tab has the path "map", so that existing links keep working. */
const tabNames = { map: "Services", logs: "Logs", resources: "Resources", history: "History", compose: "Compose" };

export function StackPage({ name, tab }: { readonly name: string; readonly tab: string }): ReactNode {
  const cluster = useCluster();
  const previews = usePreviews();
  if (!getStackNames(cluster).includes(name)) return <NotFound kind="stack" />;
  const rows = getServiceRows(cluster).filter(({ service }) => service.stack === name);
  return (
    <>
      <PageHeader title={name} parents={[["Stacks", "/stacks"]]} status={<StackHealth rows={rows} />}>
        {/* Hide this button on the compose tab, which has its own edit button. */}
        {rows.length > 0 && tab !== "compose" && <EditStackButton stack={name} className="primary" />}
        <StackActions stack={name} rows={rows} />
        <RemoveStack stack={name} serviceCount={rows.length} previews={previews} />
      </PageHeader>
      <Tabs base={getStackPath(name)} current={tab} names={tabNames} />
      <div className="storage-page">
        {tab === "compose" && (
          <LazyBoundary>
            <ComposeText stack={name} version={rows.map(({ service }) => service.updatedAt).join()} />
          </LazyBoundary>
        )}
        {tab === "resources" && <StackResources stack={name} rows={rows} />}
        {tab === "logs" && <StackLogs name={name} rows={rows} />}
        {tab === "history" && <StackHistory key={name} stack={name} />}
        {!["compose", "history", "resources", "logs"].includes(tab) && (
          <StackServices name={name} rows={rows} previews={previews.data ?? []} />
        )}
      </div>
    </>
  );
}

interface ServicesProps {
  readonly name: string;
  readonly rows: readonly ServiceRow[];
  readonly previews: readonly PreviewSummary[];
}

function StackServices({ name, rows, previews }: ServicesProps): ReactNode {
  const preview = previews.find(({ Name }) => Name === name);
  const hasParent = getStackNames(useCluster()).includes(preview?.Parent ?? "");
  const routes = useRoutes(rows);
  return (
    <>
      <UnfinishedRevision stack={name} />
      <Problems about={{ stack: name }} />
      <RequestErrors errors={[routes.error]} />
      <Card>
        <DetailList
          details={{
            "URLs and ports": <StackEndpoints rows={rows} routes={routes.data ?? []} max={20} />,
            ...(preview && {
              "Preview of": (
                <span>
                  {hasParent ? <StackLink name={preview.Parent} /> : preview.Parent},{" "}
                  <PreviewExpiry preview={preview} />
                </span>
              ),
            }),
            Services: rows.length,
            "Running tasks": formatTaskCount(rows),
            "Last change": rows.length === 0 ? "" : <LastChange rows={rows} />,
          }}
        />
      </Card>
      <ServiceTable rows={rows} isOneStack />
      <PreviewList previews={previews.filter(({ Parent }) => Parent === name)} />
      <StackMap stack={name} rows={sortByDistanceFromPublishedPorts(rows)} />
    </>
  );
}
