import { lazy, type ReactNode, Suspense } from "react";
import { Link } from "wouter";
import type { Task } from "../../../model/api/responses.ts";
import { useAnswer } from "../data/asked.ts";
import { versionOf } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { Ago, NodeLink, TaskState } from "../parts/common.tsx";
import { Logs } from "../parts/logs.tsx";
import { Tabs } from "../parts/tabs.tsx";
import { TaskEvents } from "../parts/task-events.tsx";
import { Usage } from "../parts/usage.tsx";

/** Loaded lazily, because the terminal is larger than the rest of the UI combined. */
const Shell = lazy(() => import("../parts/shell.tsx").then(({ Shell: component }) => ({ default: component })));
const Files = lazy(() => import("../parts/files.tsx").then(({ Files: component }) => ({ default: component })));

export function TaskPage({ id, tab }: { readonly id: string; readonly tab: string }): ReactNode {
  const { tables, caller } = useCluster();
  // The live state omits finished tasks, so it is used only to trigger a refetch.
  const live = tables.task.get(id);
  const { answer: task, error } = useAnswer<Task>(`/tasks/${id}`, live && versionOf([live]));
  if (task === undefined || caller === undefined) return <p className="empty">{error || "Loading…"}</p>;
  const { State: state, Timestamp, Err, ContainerStatus } = task.Status;
  const service = tables.service.get(task.ServiceID);
  const container = ContainerStatus?.ContainerID ?? "";
  const mayEnter = container !== "" && caller.role !== "view";
  const names = {
    logs: "Logs",
    // Keep an open terminal and its output when the task exits.
    ...(mayEnter && (state === "running" || tab === "shell") && { shell: "Terminal" }),
    ...(mayEnter && { files: "Files" }),
    use: "Usage",
    events: "Events",
  };
  const shown = Object.hasOwn(names, tab) ? tab : "logs";
  // A global service's task has no slot, so it is named after its node.
  const place = task.Slot ?? tables.node.get(task.NodeID ?? "")?.name;
  const suffix = place === undefined ? "" : `.${place}`;
  return (
    <>
      <title>{`${service?.name ?? `Task ${id}`}${suffix} · Skein`}</title>
      <div className="title">
        <h1>
          {service === undefined ? `Task ${id}` : <Link href={`/services/${service.id}`}>{service.name}</Link>}
          {suffix}
        </h1>
        <TaskState task={task} />
      </div>
      <p className="soft">
        on <NodeLink id={task.NodeID} /> · {task.Spec.ContainerSpec.Image.split("@")[0]} · {state} for{" "}
        <Ago at={Date.parse(Timestamp)} />
      </p>
      {Err !== undefined && <p className="said error">{Err}</p>}
      <Tabs base={`/tasks/${id}`} current={shown} names={names} />
      <Suspense fallback={<p className="empty">Loading…</p>}>
        {shown === "logs" && <Logs path={`/tasks/${id}`} />}
        {shown === "shell" && <Shell container={container} />}
        {shown === "files" && <Files container={container} />}
        {shown === "use" && <Usage of="tasks" id={id} />}
        {shown === "events" && <TaskEvents task={task} />}
      </Suspense>
    </>
  );
}
