import type { ReactNode } from "react";
import { Link } from "wouter";
import type { LiveNode, LiveTask } from "../../../../../model/api/live.ts";
import type { Task } from "../../../../../model/api/responses.ts";
import { withFilters } from "../../data/api.ts";
import { groupTasksBy, isRunning } from "../../data/derive.ts";
import { toSentence } from "../../data/error-text.ts";
import { useCluster } from "../../data/live.ts";
import { getServicePath } from "../../data/navigation.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { Badge, type Tone } from "../common.tsx";
import { pluralize } from "../format.ts";
import { Card } from "../ui/layout.tsx";
import "../resource/resource.css";

const maxVisibleMoves = 30;

/** Shows the tasks that remain on a draining node, and the moved tasks that are not running yet. */
export function DrainProgress({ node }: { readonly node: LiveNode }): ReactNode {
  const cluster = useCluster();
  // A draining node gets no new tasks, so its task list needs to be fetched only once.
  const { data } = useFetch<readonly Task[]>(withFilters("/tasks", { node: node.id }));
  // Show nothing to a user who is restricted to some stacks. That user cannot see all tasks, so the node would appear
  // empty too early.
  if (data === undefined || cluster.caller?.stacks !== undefined) return undefined;
  const tasksByService = groupTasksBy(cluster, "service");
  const slots = new Map(data.map((task) => [`${task.ServiceID} ${task.Slot}`, task]));
  const moves = [...slots.values()].flatMap(({ ID, ServiceID, Slot = 0 }) => {
    const service = cluster.tables.service.get(ServiceID);
    const tasks = (tasksByService.get(ServiceID) ?? []).filter(({ slot }) => slot === Slot);
    const move = getMoveProgress(Slot === 0 ? tasks.filter((task) => task.node === node.id) : tasks, node.id);
    return service === undefined || move === undefined ? [] : [{ ...move, id: ID, service, slot: Slot }];
  });
  const remainingCount = moves.filter(({ isOnNode }) => isOnNode).length;
  return (
    <Card
      title={remainingCount === 0 ? "Drained" : "Draining"}
      className="drain-progress"
      description={
        <span role="status">
          {remainingCount === 0
            ? `No tasks are running on ${node.name}.`
            : `${pluralize(remainingCount, "task")} remaining.`}
        </span>
      }
    >
      {moves.length > 0 && <progress aria-label="Tasks moved" value={slots.size - moves.length} max={slots.size} />}
      <ul className="service-rows">
        {moves
          .toSorted((item, other) => item.tone.localeCompare(other.tone))
          .slice(0, maxVisibleMoves)
          .map(({ id, service, slot, tone, label, reason }) => (
            <li key={id}>
              <Link href={getServicePath(service)}>
                {service.name}.{slot || node.name}
              </Link>
              <span className="soft">{reason}</span>
              <Badge tone={tone}>{label}</Badge>
            </li>
          ))}
      </ul>
    </Card>
  );
}

interface Move {
  readonly isOnNode: boolean;
  readonly tone: Tone;
  readonly label: string;
  readonly reason?: string;
}

/** Returns the drain progress of one replica, or undefined once its task has moved. */
function getMoveProgress(tasks: readonly LiveTask[], node: string): Move | undefined {
  const activeTasks = tasks.filter(({ state }) => !["complete", "shutdown", "failed", "rejected"].includes(state));
  const localTask = activeTasks.find((task) => task.node === node && task.state !== "pending" && !task.isAway);
  const next = activeTasks.find((task) => task !== localTask && task.desired !== "shutdown" && !isRunning(task));
  const isOnNode = localTask !== undefined;
  if (next?.error !== undefined)
    return {
      isOnNode,
      tone: "bad",
      label: next.state === "pending" ? "cannot be scheduled" : "failed to start",
      reason: toSentence(next.error),
    };
  if (localTask?.desired === "shutdown") return { isOnNode, tone: "busy", label: "stopping" };
  if (next !== undefined) return { isOnNode, tone: "busy", label: "starting on another node" };
  return localTask && { isOnNode, tone: "off", label: "waiting to move" };
}
