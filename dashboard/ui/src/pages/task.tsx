import { lazy, type ReactNode, Suspense } from "react";
import type { Task } from "../../../../model/api/responses.ts";
import { isUnhealthyError } from "../../../../model/shared/unhealthy.ts";
import { LoadingOrError, NodeLink, NotFound, RelativeTime, TaskState } from "../components/common.tsx";
import { HealthOutput } from "../components/problem/log-tail.tsx";
import { Tabs } from "../components/tabs.tsx";
import { TaskLogs } from "../components/task/logs.tsx";
import { TaskEvents } from "../components/task/task-events.tsx";
import { getTaskName } from "../components/task/task-list.ts";
import { PageHeader } from "../components/ui/layout.tsx";
import { Usage } from "../components/usage/usage.tsx";
import { getTasksVersion } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { getServicePath } from "../data/navigation.ts";
import { hasPermission } from "../data/permission.ts";
import { useFetch } from "../data/use-fetch.ts";

/** Loaded lazily, because the terminal is larger than the rest of the UI combined. */
const Shell = lazy(() =>
  import("../components/task/shell.tsx").then(({ Shell: component }) => ({ default: component })),
);
const Files = lazy(() =>
  import("../components/task/files.tsx").then(({ Files: component }) => ({ default: component })),
);

export function TaskPage({ id, tab }: { readonly id: string; readonly tab: string }): ReactNode {
  const cluster = useCluster();
  const { tables, caller } = cluster;
  // The live state omits finished tasks, so it is used only to trigger a refetch.
  const live = tables.task.get(id);
  const { data: task, error, isNotFound } = useFetch<Task>(`/tasks/${id}`, live && getTasksVersion([live]));
  if (task === undefined) return isNotFound === true ? <NotFound kind="task" /> : <LoadingOrError error={error} />;
  const { State: state, Timestamp, Err, ContainerStatus } = task.Status;
  const service = tables.service.get(task.ServiceID);
  const container = ContainerStatus?.ContainerID ?? "";
  const mayExec = container !== "" && hasPermission(caller, "deploy", service?.stack ?? "");
  const names = {
    logs: "Logs",
    // Keep an open terminal and its output when the task exits.
    ...(mayExec && (state === "running" || tab === "shell") && { shell: "Terminal" }),
    ...(mayExec && { files: "Files" }),
    use: "Usage",
    events: "Events",
  };
  const activeTab = Object.hasOwn(names, tab) ? tab : "logs";
  const name = getTaskName(cluster, task);
  const description = (
    <>
      on <NodeLink id={task.NodeID} /> · {task.Spec.ContainerSpec.Image.split("@")[0]} · {state} for{" "}
      <RelativeTime at={Date.parse(Timestamp)} />
    </>
  );
  return (
    <>
      <PageHeader
        title={name}
        parents={[["Services", "/services"], ...(service ? [[service.name, getServicePath(service)] as const] : [])]}
        status={<TaskState task={task} />}
        description={description}
      />
      {Err !== undefined && <p className="said error">{Err}</p>}
      {isUnhealthyError(Err) && <HealthOutput task={id} />}
      <Tabs base={`/tasks/${id}`} current={activeTab} names={names} />
      <Suspense fallback={<p className="empty">Loading…</p>}>
        {activeTab === "logs" && <TaskLogs task={task} />}
        {activeTab === "shell" && <Shell container={container} />}
        {activeTab === "files" && <Files container={container} spec={task.Spec.ContainerSpec} />}
        {activeTab === "use" && <Usage subject="tasks" id={id} resources={task.Spec.Resources} />}
        {activeTab === "events" && <TaskEvents task={task} />}
      </Suspense>
    </>
  );
}
