import { type ReactNode, useState } from "react";
import { useLocation } from "wouter";
import type { LiveService } from "../../../../model/api/live.ts";
import { Action } from "../components/action.tsx";
import { LazyBoundary } from "../components/boundary.tsx";
import { Heading, NotFound, RelativeTime, StackLink } from "../components/common.tsx";
import { AccessLog, RouteTable } from "../components/route/lazy.ts";
import { PlacementExplanation } from "../components/service/explain.tsx";
import { History } from "../components/service/history.tsx";
import { RunNow, Runs } from "../components/service/runs.tsx";
import { ServiceState } from "../components/service/service-table.tsx";
import { isUpdating, UpdateSteps } from "../components/service/update-steps.tsx";
import { Tabs } from "../components/tabs.tsx";
import { Logs } from "../components/task/logs.tsx";
import { TaskTable } from "../components/task/task-table.tsx";
import { Usage } from "../components/usage/usage.tsx";
import { ComposeText } from "../compose/lazy.ts";
import { callApi } from "../data/api.ts";
import { getServiceRow, getTasksVersion, groupTasksBy, isJob, type ServiceRow } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { useFetch } from "../data/use-fetch.ts";

const tabs = {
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
  const problem = cluster.problems.find(({ about }) => about.id === id);
  return (
    <>
      <div className="title">
        <Heading>{service.name}</Heading>
        <ServiceState row={row} />
        <div className="actions">
          <Actions row={row} />
          <RemoveAction service={service} />
        </div>
      </div>
      <p className="soft">
        {service.stack !== "" && (
          <>
            <StackLink name={service.stack} /> ·{" "}
          </>
        )}
        {service.image}
        {service.ports.length > 0 && ` · ${service.ports.join(" ")}`} · updated <RelativeTime at={service.updatedAt} />{" "}
        ago
      </p>
      {problem !== undefined && (
        <p className={`said error ${problem.level}`} role="status">
          <b>{problem.title}.</b> {problem.cause}
        </p>
      )}
      {row.tasks.some(({ state }) => state === "pending") && <PlacementExplanation id={id} />}
      {isUpdating(service) && <UpdateSteps row={row} />}
      {service.update?.state === "rollback_completed" && (
        <p className="error warning">The last update was rolled back.</p>
      )}
      {service.hasRoutes && (
        <LazyBoundary>
          <RouteTable serviceId={id} />
        </LazyBoundary>
      )}
      <Tabs base={`/services/${id}`} current={tab} names={getTabs(service)} />
      {tab === "tasks" && <TaskTable filters={{ service: id }} version={getTasksVersion(row.tasks)} />}
      {tab === "logs" && <Logs path={`/services/${id}`} />}
      {tab === "requests" && (
        <LazyBoundary>
          <AccessLog serviceId={id} />
        </LazyBoundary>
      )}
      {tab === "use" && <Usage subject="services" id={id} />}
      {tab === "history" && <History service={service} />}
      {tab === "runs" && <Runs id={id} version={service.updatedAt} />}
      {tab === "compose" && (
        <LazyBoundary>
          <ComposeText stack={service.stack} service={id} version={service.updatedAt} />
        </LazyBoundary>
      )}
      {tab === "settings" && <SpecView service={service} />}
    </>
  );
}

function getTabs({ isScheduled, hasRoutes }: LiveService): Readonly<Record<string, string>> {
  return { ...tabs, ...(isScheduled && { runs: "Runs" }), ...(hasRoutes && { requests: "Access log" }) };
}

function Actions({ row: { service } }: { readonly row: ServiceRow }): ReactNode {
  const { id, name, isStopped, mode } = service;
  const post = (verb: string) => () => callApi(`/skein/v1/services/${id}/${verb}`, { method: "POST" });
  if (isStopped) {
    return (
      <Action
        key="start"
        label="Start"
        description={`Starts ${name} with its previous number of tasks.`}
        command={`skein service start ${name}`}
        run={post("start")}
      />
    );
  }
  return (
    <>
      {mode === "replicated" && <ScaleAction service={service} />}
      {isJob(service) ? (
        <RunNow service={service} />
      ) : (
        <Action
          label="Restart"
          description={`Replaces the tasks of ${name} with a rolling restart.`}
          command={`skein service restart ${name}`}
          run={post("restart")}
        />
      )}
      <Action
        label="Stop"
        description={`Stops all tasks of ${name}. You can start the service again later.`}
        command={`skein service stop ${name}`}
        run={post("stop")}
      />
    </>
  );
}

function RemoveAction({ service: { id, name } }: { readonly service: LiveService }): ReactNode {
  const [, navigate] = useLocation();
  return (
    <Action
      isIrreversible
      label="Remove"
      description={`Removes ${name}, including its tasks, logs and history. Volumes are not removed.`}
      command={`skein service rm ${name}`}
      run={() => callApi(`/services/${id}`, { method: "DELETE" }).then(() => navigate("/services"))}
    />
  );
}

interface ServiceResponse {
  readonly Version: { readonly Index: number };
  readonly Spec: { readonly Mode: object };
}

function ScaleAction({ service }: { readonly service: LiveService }): ReactNode {
  const { id, name, replicas = 1 } = service;
  const [replicasInput, setReplicasInput] = useState("");
  const scale = async (): Promise<void> => {
    const { Version, Spec } = await callApi<ServiceResponse>(`/services/${id}`);
    const body = { ...Spec, Mode: { Replicated: { Replicas: Number(replicasInput) } } };
    await callApi(`/services/${id}/update?version=${Version.Index}`, { method: "POST", body });
  };
  return (
    <Action
      label="Scale"
      description={`Set the number of replicas for ${name}.`}
      command={`skein service scale ${name}=${replicasInput || "NUMBER"}`}
      run={scale}
      onOpen={() => setReplicasInput(String(replicas))}
    >
      <input
        type="number"
        min="0"
        required
        aria-label="Replicas"
        value={replicasInput}
        onChange={(event) => setReplicasInput(event.target.value)}
      />
    </Action>
  );
}

function SpecView({ service: { id, updatedAt } }: { readonly service: LiveService }): ReactNode {
  const { data, error } = useFetch<ServiceResponse>(`/services/${id}`, updatedAt);
  return <pre className="spec">{error || JSON.stringify(data?.Spec, undefined, 2)}</pre>;
}
