import { lazy, type ReactNode } from "react";
import type { LiveService } from "../../../../model/api/live.ts";
import type { Service } from "../../../../model/api/responses.ts";
import { LazyBoundary } from "../components/boundary.tsx";
import { NotFound, RelativeTime } from "../components/common.tsx";
import { Problems } from "../components/problem/problems.tsx";
import { AccessLog, RouteTable } from "../components/route/lazy.ts";
import { CanaryPanel, isCanaryHeld } from "../components/service/canary.tsx";
import { PlacementExplanation } from "../components/service/explain.tsx";
import { History } from "../components/service/history.tsx";
import { Operations } from "../components/service/operations.tsx";
import { Runs } from "../components/service/runs.tsx";
import { ServiceActions } from "../components/service/service-actions.tsx";
import { ServiceState } from "../components/service/service-table.tsx";
import { ServiceSummary } from "../components/service/summary/summary.tsx";
import { isUpdating, UpdateSteps } from "../components/service/update-steps.tsx";
import { Tabs } from "../components/tabs.tsx";
import { ServiceLogs } from "../components/task/logs.tsx";
import { TaskTable } from "../components/task/task-table.tsx";
import { PageHeader } from "../components/ui/layout.tsx";
import { Usage } from "../components/usage/usage.tsx";
import { ComposeText } from "../compose/lazy.ts";
import { getServiceRow, getTasksVersion, groupTasksBy, type ServiceRow } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { getServicePath, getStackPath } from "../data/navigation.ts";
import { hasPermission } from "../data/permission.ts";
import { useFetch } from "../data/use-fetch.ts";

/** Loaded lazily, because the terminal is larger than the rest of the UI combined. */
const Console = lazy(() =>
  import("../components/service/console.tsx").then(({ Console: component }) => ({ default: component })),
);

const commonTabs = {
  summary: "Summary",
  tasks: "Tasks",
  logs: "Logs",
  use: "Usage",
  history: "History",
  compose: "Compose",
  settings: "Spec",
} as const;

export function ServicePage({ id, tab }: { readonly id: string; readonly tab: string }): ReactNode {
  const cluster = useCluster();
  const service = cluster.tables.service.get(id);
  if (service === undefined) return <NotFound kind="service" />;
  const row = getServiceRow(service, groupTasksBy(cluster, "service").get(id) ?? []);
  const mayRun = hasPermission(cluster.caller, "deploy", service.stack);
  const tabs = { ...getTabs(service), ...(mayRun && { console: "Console" }) };
  const activeTab = Object.hasOwn(tabs, tab) ? tab : "summary";
  const stack = service.stack === "" ? [] : [[service.stack, getStackPath(service.stack)] as const];
  const description = (
    <>
      {service.image} · updated <RelativeTime at={service.changedAt} /> ago
    </>
  );
  return (
    <>
      <PageHeader
        title={service.name}
        parents={[["Services", "/services"], ...stack]}
        status={<ServiceState row={row} />}
        description={description}
      >
        <ServiceActions key={id} service={service} />
      </PageHeader>
      <Problems about={id} />
      <Operations row={row} />
      {row.tasks.some(({ state }) => state === "pending") && <PlacementExplanation id={id} />}
      {isCanaryHeld(service) ? <CanaryPanel row={row} /> : isUpdating(service) && <UpdateSteps row={row} />}
      <Tabs base={getServicePath(service)} current={activeTab} names={tabs} />
      <LazyBoundary key={`${id} ${activeTab}`}>
        <TabContent row={row} tab={activeTab} />
      </LazyBoundary>
    </>
  );
}

function getTabs({ isScheduled, hasRoutes }: LiveService): Readonly<Record<string, string>> {
  return { ...commonTabs, ...(isScheduled && { runs: "Runs" }), ...(hasRoutes && { requests: "Access log" }) };
}

function TabContent({ row, tab }: { readonly row: ServiceRow; readonly tab: string }): ReactNode {
  const { service } = row;
  const { id, updatedAt } = service;
  switch (tab) {
    case "tasks":
      return <TaskTable filters={{ service: id }} version={getTasksVersion(row.tasks)} />;
    case "logs":
      return <ServiceLogs row={row} />;
    case "requests":
      return (
        <>
          <RouteTable serviceId={id} />
          <AccessLog serviceId={id} />
        </>
      );
    case "console":
      return <Console service={service} />;
    case "use":
      return <ServiceUsage row={row} />;
    case "history":
      return <History service={service} />;
    case "runs":
      return <Runs id={id} version={updatedAt} />;
    case "compose":
      return <ComposeText stack={service.stack} service={id} version={updatedAt} />;
    case "settings":
      return <SpecView service={service} />;
    default:
      return <ServiceSummary row={row} />;
  }
}

function ServiceUsage({ row: { service, running } }: { readonly row: ServiceRow }): ReactNode {
  const { data } = useFetch<Service>(`/services/${service.id}`, service.updatedAt);
  return <Usage subject="services" id={service.id} resources={data?.Spec.TaskTemplate.Resources} taskCount={running} />;
}

function SpecView({ service: { id, updatedAt } }: { readonly service: LiveService }): ReactNode {
  const { data, error } = useFetch<Service>(`/services/${id}`, updatedAt);
  return <pre className="spec">{error || JSON.stringify(data?.Spec, undefined, 2)}</pre>;
}
