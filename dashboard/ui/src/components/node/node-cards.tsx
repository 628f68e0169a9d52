import { memo, type ReactNode } from "react";
import type { LiveNode, LiveTask } from "../../../../../model/api/live.ts";
import type { NodeUsageSummary } from "../../../../../model/usage/usage.ts";
import { getSortedNodes, groupTasksBy, isRunning } from "../../data/derive.ts";
import { useCluster } from "../../data/live.ts";
import { usePolling } from "../../data/use-polling.ts";
import { NodeLink, TaskSquares } from "../common.tsx";
import { formatMemory, pluralize } from "../format.ts";
import { Gauges } from "../usage/gauges.tsx";
import { NodeRole, NodeState } from "./node-status.tsx";

export function NodeCards(): ReactNode {
  const cluster = useCluster();
  const tasks = groupTasksBy(cluster, "node");
  const usageByNode = useNodeUsage();
  return (
    <ul className="cards">
      {getSortedNodes(cluster).map((node) => (
        <Card key={node.id} node={node} tasks={tasks.get(node.id)} usage={usageByNode.get(node.id)} />
      ))}
    </ul>
  );
}

interface CardProps {
  readonly node: LiveNode;
  readonly usage: NodeUsageSummary | undefined;
  readonly tasks: readonly LiveTask[] | undefined;
}

const noTasks: readonly LiveTask[] = [];

const Card = memo(function Card({ node, usage, tasks = noTasks }: CardProps): ReactNode {
  return (
    <li>
      <h3>
        <NodeLink id={node.id} />
      </h3>
      <NodeState node={node} />
      <p className="soft">
        <NodeRole node={node} /> · {pluralize(node.cpus, "CPU")} · {formatMemory(node.memory)}
      </p>
      <Gauges node={node} usage={node.state === "ready" ? usage : undefined} />
      <p className="count">
        {pluralize(tasks.filter(isRunning).length, "task")} <TaskSquares tasks={tasks} />
      </p>
    </li>
  );
});

/** Returns the current usage by node ID. The map is empty after a failed request, so that no stale usage is shown. */
export function useNodeUsage(): ReadonlyMap<string, NodeUsageSummary> {
  const { data = [], error } = usePolling("/skein/v1/usage/nodes");
  return new Map(error === "" ? data.map((usage) => [usage.id, usage]) : []);
}
