import type { ReactNode } from "react";
import { Link } from "wouter";
import type { Task } from "../../../../../model/api/responses.ts";
import { withFilters } from "../../data/api.ts";
import { useClusterSelector } from "../../data/live.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { NodeLink, RelativeTime, TaskState } from "../common.tsx";
import { splitIntoSections, TableSection } from "../table-section.tsx";
import { getTaskName, isActive, sortTasks } from "./task-list.ts";

interface TaskTableProps {
  readonly filters: Readonly<Record<string, string>>;
  /** A change of this value triggers a refetch. */
  readonly version: string;
  /** Hides the node column, because the page already names the node. */
  readonly hidesNode?: boolean;
}

/** Lists tasks with their latest state, including finished tasks. */
export function TaskTable({ filters, version, hidesNode = false }: TaskTableProps): ReactNode {
  const { data, error } = useFetch<readonly Task[]>(withFilters("/tasks", filters), version);
  if (error !== "") return <p className="error">{error}</p>;
  if (data === undefined) return <p className="empty">Loading…</p>;
  return <TaskRows rows={sortTasks(data)} hidesNode={hidesNode} />;
}

export function TaskRows({
  rows,
  hidesNode = false,
}: {
  readonly rows: readonly Task[];
  readonly hidesNode?: boolean;
}): ReactNode {
  if (rows.length === 0) return <p className="empty">No tasks.</p>;
  return (
    <table className={hidesNode ? "tasks of-node" : "tasks"}>
      <thead>
        <tr>
          <th scope="col">Task</th>
          <th scope="col">State</th>
          {!hidesNode && <th scope="col">Node</th>}
          <th scope="col">Updated</th>
          <th scope="col">Error</th>
        </tr>
      </thead>
      {splitIntoSections(rows).map((part) => (
        <TableSection
          key={part.before}
          {...part}
          renderRow={(task) => <Row key={task.ID} task={task} hidesNode={hidesNode} />}
        />
      ))}
    </table>
  );
}

function Row({ task, hidesNode }: { readonly task: Task; readonly hidesNode: boolean }): ReactNode {
  const name = useClusterSelector((cluster) => getTaskName(cluster, task));
  const { Timestamp, Err = "" } = task.Status;
  return (
    <tr className={isActive(task) ? "" : "past"}>
      <th scope="row">
        <Link href={`/tasks/${task.ID}`}>{name}</Link>
      </th>
      <td>
        <TaskState task={task} />
      </td>
      {!hidesNode && (
        <td>
          <NodeLink id={task.NodeID} />
        </td>
      )}
      <td className="soft">
        <RelativeTime at={Date.parse(Timestamp)} /> ago
      </td>
      <td className="failure">{Err}</td>
    </tr>
  );
}
