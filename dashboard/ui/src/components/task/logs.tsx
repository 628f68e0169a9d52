import { type ReactNode, useEffect, useMemo, useState } from "react";
import type { Task } from "../../../../../model/api/responses.ts";
import type { ServiceRow } from "../../data/derive.ts";
import { type Cluster, useCluster, useClusterSelector } from "../../data/live.ts";
import { containsText, type LogLine } from "../../data/log-stream.ts";
import { getClusterTime } from "../../data/time.ts";
import { CommandLine } from "../common.tsx";
import { type FilterOption, FilterRow, SelectFilter, TextFilter, TimeRangeFilter } from "../filter/filters.tsx";
import { resolveTimeRange } from "../filter/time-range.ts";
import { useUrlFilters } from "../filter/use-url-filters.ts";
import { pluralize, quoteShellArgument } from "../format.ts";
import { LogDownload } from "./log-download.tsx";
import { LogLines } from "./log-lines.tsx";
import { getTaskName, sortTasks, useServiceTasks } from "./task-list.ts";
import { canFollow, useLogLines } from "./use-log-lines.ts";
import "./logs.css";

/** Shows the merged logs of a service's tasks. */
export function ServiceLogs({ row }: { readonly row: ServiceRow }): ReactNode {
  const { data: tasks = [] } = useServiceTasks(row);
  return <Logs kind="services" id={row.service.id} name={row.service.name} tasks={tasks} />;
}

export function StackLogs({ name, rows }: { readonly name: string; readonly rows: readonly ServiceRow[] }): ReactNode {
  return <Logs kind="stacks" id={name} name={name} tasks={[]} services={rows.map(({ service }) => service.name)} />;
}

export function TaskLogs({ task }: { readonly task: Task }): ReactNode {
  const name = useClusterSelector((cluster) => getTaskName(cluster, task));
  return <Logs kind="tasks" id={task.ID} name={name} tasks={[task]} />;
}

const filterNames = ["q", "task", "service", "stream", "since", "until", "removed"] as const;
type FilterName = (typeof filterNames)[number];
const streams: readonly FilterOption[] = [
  ["stdout", "stdout only"],
  ["stderr", "stderr only"],
];

interface LogsProps {
  readonly kind: "stacks" | "services" | "tasks";
  readonly id: string;
  readonly name: string;
  readonly tasks: readonly Task[];
  /** The names of a stack's services. */
  readonly services?: readonly string[];
}

function Logs({ kind, id, name, tasks, services }: LogsProps): ReactNode {
  const cluster = useCluster();
  const { filters, isFiltered, setFilters } = useUrlFilters(filterNames);
  const { q: search, service, stream, since, until } = filters;
  const taskId = kind === "tasks" ? id : filters.task;
  const path = taskId === "" ? `/${kind}/${encodeURIComponent(id)}` : `/tasks/${encodeURIComponent(taskId)}`;
  const range = useMemo(() => resolveTimeRange({ since, until }, getClusterTime()), [since, until]);
  const includesRemoved = filters.removed !== "";
  const sentSearch = useDebounced(search);
  const selection = useMemo(
    () =>
      range.error === ""
        ? { path, service, search: sentSearch, includesRemoved, stream, since: range.since, until: range.until }
        : undefined,
    [path, service, sentSearch, includesRemoved, stream, range],
  );
  const { lines, isTruncated, isLoading, problem } = useLogLines(selection);
  const visibleLines = useMemo(
    () => (search === "" ? lines : lines.filter((line) => containsText(line, search))),
    [lines, search],
  );
  const [isFollowing, setFollowing] = useState(true);
  const [downloadProblem, setDownloadProblem] = useState("");
  const error = [range.error, downloadProblem || problem].filter(Boolean).join(" ");
  const emptyMessage = isFiltered ? "No log lines match the filters." : "No log output yet. New lines appear here.";
  return (
    <section className="logs">
      <FilterRow label="Log filters">
        <TextFilter label="Filter logs" value={search} onChange={(q) => setFilters({ q })} />
        {kind === "services" && (
          <SelectFilter
            label="Task"
            allTitle="All tasks"
            options={getTaskOptions(cluster, tasks)}
            value={taskId}
            onChange={(task) => setFilters({ task })}
          />
        )}
        {services !== undefined && (
          <SelectFilter
            label="Service"
            allTitle="All services"
            options={services.map((each) => [each, each])}
            value={service}
            onChange={(value) => setFilters({ service: value })}
          />
        )}
        <SelectFilter
          label="Stream"
          allTitle="All output"
          options={streams}
          value={stream}
          onChange={(value) => setFilters({ stream: value })}
        />
        <TimeRangeFilter range={{ since, until }} allTitle="Latest lines" onChange={setFilters}>
          {selection !== undefined && (
            <LogDownload
              name={name}
              selection={{ ...selection, search }}
              search={search}
              getSource={createSourceFormatter(cluster, tasks)}
              onProblem={setDownloadProblem}
            />
          )}
        </TimeRangeFilter>
      </FilterRow>
      {error !== "" && (
        <p className="error" role="alert">
          {error}
        </p>
      )}
      <LogLines
        lines={visibleLines}
        empty={isLoading || search !== sentSearch ? "Reading the logs…" : emptyMessage}
        isFollowing={isFollowing}
        stack={kind === "stacks" ? id : undefined}
        onScrollUp={() => setFollowing(false)}
      />
      <div className="log-footer">
        {kind !== "tasks" && (
          <label>
            <input
              type="checkbox"
              checked={includesRemoved}
              onChange={(event) => setFilters({ removed: event.target.checked ? "1" : "" })}
            />{" "}
            Include removed tasks
          </label>
        )}
        {selection !== undefined && canFollow(selection) && (
          <label>
            <input type="checkbox" checked={isFollowing} onChange={(event) => setFollowing(event.target.checked)} />{" "}
            Follow
          </label>
        )}
        <span className="soft">
          {pluralize(visibleLines.length, "line")}
          {isTruncated && ". Only the newest lines are loaded. The download includes all lines."}
        </span>
        <CommandLine text={formatCommand(kind, taskId || name, filters)} />
      </div>
    </section>
  );
}

/** Returns the options of the task filter. Tasks without a container are omitted, because they have no logs. */
function getTaskOptions(cluster: Cluster, tasks: readonly Task[]): readonly FilterOption[] {
  return sortTasks(tasks)
    .filter(({ Status }) => Status.ContainerStatus?.ContainerID)
    .map((task) => [task.ID, `${getTaskName(cluster, task)} (${task.Status.State}, ${task.ID.slice(0, 6)})`]);
}

/** Formats a line's source as `skein service logs` does: SERVICE.SLOT.TASK@NODE. */
function createSourceFormatter(cluster: Cluster, tasks: readonly Task[]): (line: LogLine) => string {
  const prefixes = new Map(tasks.map((task) => [task.ID, `${getTaskName(cluster, task)}.`]));
  return ({ task, node, name }) =>
    `${prefixes.get(task) ?? (name && `${name}.`)}${task.slice(0, 12)}@${cluster.tables.node.get(node)?.name ?? node}`;
}

function formatCommand(kind: LogsProps["kind"], target: string, filters: Record<FilterName, string>): string {
  const { q, service, since, until, removed } = filters;
  const words = [
    ...["skein", kind === "stacks" ? "stack" : "service", "logs"],
    ...(removed === "" ? [] : ["--all"]),
    ...(q === "" ? [] : ["-i", "--grep", q]),
    ...(since === "" ? [] : ["--since", since]),
    ...(until === "" ? [] : ["--until", until]),
    ...(until === "" && removed === "" ? ["--follow"] : []),
    target,
    ...(service === "" ? [] : [service]),
  ];
  return words.map(quoteShellArgument).join(" ");
}

const searchDelayMs = 400;

/** Delays the search until the user stops typing, because each search reads the whole log on the nodes. */
function useDebounced(text: string): string {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), searchDelayMs);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}
