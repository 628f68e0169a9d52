import type { ReactNode } from "react";
import { Link } from "wouter";
import type { Service, Task } from "../../../../../../model/api/responses.ts";
import { withTaskFieldsFrom } from "../../../../../../model/release/hold.ts";
import type { ServiceSpec } from "../../../../../../model/service/spec.ts";
import type { ServiceRow } from "../../../data/derive.ts";
import { getServicePath } from "../../../data/navigation.ts";
import { useFetch } from "../../../data/use-fetch.ts";
import { LoadingOrError } from "../../common.tsx";
import { isActive, sortTasks, useServiceTasks } from "../../task/task-list.ts";
import { TaskRows } from "../../task/task-table.tsx";
import { Card } from "../../ui/layout.tsx";
import { NetworkingCard } from "./networking.tsx";
import { RecentEvents } from "./recent-events.tsx";
import { ContainerCard, DeploymentCard, StorageCard } from "./settings.tsx";
import { Statistics } from "./statistics.tsx";
import "./summary.css";

const maxVisibleTasks = 8;

/** The first tab of a service's page: its state, its settings, its tasks and its recent events. */
export function ServiceSummary({ row }: { readonly row: ServiceRow }): ReactNode {
  const { service } = row;
  const { data, error } = useFetch<Service>(`/services/${service.id}?insertDefaults=true`, service.updatedAt);
  const { data: tasks, error: tasksError } = useServiceTasks(row);
  if (data === undefined || tasks === undefined) return <LoadingOrError error={error || tasksError} />;
  const spec = getServingSpec(data);
  return (
    <div className="service-summary">
      <Statistics row={row} spec={spec} tasks={tasks} />
      {spec !== data.Spec && (
        <p className="soft">These are the settings of the current revision, not of the pending update.</p>
      )}
      <div className="summary-columns">
        <ContainerCard spec={spec} />
        <NetworkingCard row={row} spec={spec} endpoint={data.Endpoint} />
        <StorageCard spec={spec} />
        <DeploymentCard spec={spec} details={data} />
      </div>
      <CurrentTasks tasks={tasks} href={`${getServicePath(service)}/tasks`} />
      <RecentEvents service={service} tasks={tasks} />
    </div>
  );
}

/**
 * Returns the spec that the replicas are running. While an update waits for its release command or for promotion, this
 * is the previous spec.
 */
function getServingSpec({ Spec, PreviousSpec, UpdateStatus }: Service): ServiceSpec {
  return UpdateStatus?.Phase === undefined || PreviousSpec === undefined
    ? Spec
    : withTaskFieldsFrom(PreviousSpec, Spec);
}

function CurrentTasks({ tasks, href }: { readonly tasks: readonly Task[]; readonly href: string }): ReactNode {
  const active = tasks.filter(isActive);
  // If the service has no active tasks, show its finished tasks. Their errors explain why the service is not running.
  const rows = sortTasks(active.length === 0 ? tasks : active).slice(0, maxVisibleTasks);
  const showAllLink = rows.length < tasks.length ? <Link href={href}>Show all {tasks.length} tasks</Link> : undefined;
  return (
    <Card title="Tasks" actions={showAllLink}>
      <TaskRows rows={rows} />
    </Card>
  );
}
