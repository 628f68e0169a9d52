import type { ReactNode } from "react";
import { Link } from "wouter";
import type { Task } from "../../../model/api/responses.ts";
import { filtered } from "../data/api.ts";
import { useAnswer } from "../data/asked.ts";
import { usePart } from "../data/live.ts";
import { Ago, NodeLink, TaskState } from "./common.tsx";
import { partsOf, TablePart } from "./table-part.tsx";

interface TaskTableProps {
  readonly filters: Readonly<Record<string, string>>;
  /** A change of this value triggers a refetch. */
  readonly version: string;
  /** Hides the node column, because the page already names the node. */
  readonly isOfNode?: boolean;
}

/** Lists tasks with their latest state, including finished tasks. */
export function TaskTable({ filters, version, isOfNode = false }: TaskTableProps): ReactNode {
  const { answer, error } = useAnswer<readonly Task[]>(filtered("/tasks", filters), version);
  if (error !== "") return <p className="error">{error}</p>;
  if (answer === undefined) return <p className="empty">Loading…</p>;
  if (answer.length === 0) return <p className="empty">No tasks.</p>;
  const rows = answer.toSorted(
    (left, right) =>
      Number(isWanted(right)) - Number(isWanted(left)) ||
      (left.Slot ?? 0) - (right.Slot ?? 0) ||
      right.Status.Timestamp.localeCompare(left.Status.Timestamp),
  );
  return (
    <table className={isOfNode ? "tasks of-node" : "tasks"}>
      <thead>
        <tr>
          <th scope="col">Task</th>
          <th scope="col">State</th>
          {!isOfNode && <th scope="col">Node</th>}
          <th scope="col">Updated</th>
          <th scope="col">Error</th>
        </tr>
      </thead>
      {partsOf(rows).map((part) => (
        <TablePart key={part.before} {...part} draw={(task) => <Row key={task.ID} task={task} isOfNode={isOfNode} />} />
      ))}
    </table>
  );
}

function Row({ task, isOfNode }: { readonly task: Task; readonly isOfNode: boolean }): ReactNode {
  const service = usePart(({ tables }) => tables.service.get(task.ServiceID)?.name) ?? "";
  const node = usePart(({ tables }) => tables.node.get(task.NodeID ?? "")?.name);
  const { Timestamp, Err = "" } = task.Status;
  return (
    <tr className={isWanted(task) ? "" : "past"}>
      <th scope="row">
        <Link href={`/tasks/${task.ID}`}>
          {service}.{task.Slot ?? node}
        </Link>
      </th>
      <td>
        <TaskState task={task} />
      </td>
      {!isOfNode && (
        <td>
          <NodeLink id={task.NodeID} />
        </td>
      )}
      <td className="soft">
        <Ago at={Date.parse(Timestamp)} />
      </td>
      <td className="said">{Err}</td>
    </tr>
  );
}

function isWanted({ DesiredState }: Task): boolean {
  return ["running", "ready", "complete"].includes(DesiredState);
}
