import { memo, type ReactNode } from "react";
import type { LiveNode, LiveTask } from "../../../../../model/api/live.ts";
import type { NodeUsageSummary } from "../../../../../model/usage/usage.ts";
import { getSortedNodes, groupTasksBy, isRunning } from "../../data/derive.ts";
import { useCluster } from "../../data/live.ts";
import { usePolling } from "../../data/use-polling.ts";
import { Badge, NodeLink, TaskSquares, type Tone } from "../common.tsx";
import { formatMemory, pluralize } from "../format.ts";
import { Gauges } from "../usage/gauges.tsx";

export function NodeCards(): ReactNode {
  const cluster = useCluster();
  const tasks = groupTasksBy(cluster, "node");
  // Ignore a leader whose node is down. The leader information can be stale because it is updated only every ten
  // seconds, whereas node failures are reported immediately.
  const leader = cluster.managers.find(
    ({ Leader, NodeID }) => Leader && cluster.tables.node.get(NodeID)?.state !== "down",
  )?.NodeID;
  const { data = [], error } = usePolling<readonly NodeUsageSummary[]>("/skein/v1/usage/nodes");
  const usageByNode = new Map(error === "" ? data.map((usage) => [usage.id, usage]) : []);
  return (
    <ul className="cards">
      {getSortedNodes(cluster).map((node) => (
        <Card
          key={node.id}
          node={node}
          isLeader={node.id === leader}
          tasks={tasks.get(node.id)}
          usage={usageByNode.get(node.id)}
        />
      ))}
    </ul>
  );
}

interface CardProps {
  readonly node: LiveNode;
  readonly isLeader: boolean;
  readonly usage: NodeUsageSummary | undefined;
  readonly tasks: readonly LiveTask[] | undefined;
}

const noTasks: readonly LiveTask[] = [];

const Card = memo(function Card({ node, isLeader, usage, tasks = noTasks }: CardProps): ReactNode {
  return (
    <li>
      <h3>
        <NodeLink id={node.id} />
      </h3>
      <NodeState node={node} />
      <p className="soft">
        {node.isManager ? (isLeader ? "leader" : "manager") : "worker"} · {node.cpus} CPU · {formatMemory(node.memory)}
      </p>
      <Gauges node={node} usage={node.state === "ready" ? usage : undefined} />
      <p className="count">
        {pluralize(tasks.filter(isRunning).length, "task")} <TaskSquares tasks={tasks} />
      </p>
    </li>
  );
});

const states: Readonly<Record<LiveNode["state"], Tone>> = {
  ready: "good",
  down: "bad",
  disconnected: "bad",
  unknown: "busy",
};

export function NodeState({ node }: { readonly node: LiveNode }): ReactNode {
  if (node.state === "ready" && node.isDiskFull) return <Badge tone="bad">disk full</Badge>;
  if (node.state === "ready" && node.availability !== "active") return <Badge tone="off">{node.availability}</Badge>;
  return <Badge tone={states[node.state]}>{node.state}</Badge>;
}
