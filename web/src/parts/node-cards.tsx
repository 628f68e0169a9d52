import { memo, type ReactNode } from "react";
import type { LiveNode, LiveTask } from "../../../model/api/live.ts";
import type { NodeUsageSummary } from "../../../model/usage/usage.ts";
import { isRunning, sortedNodes, tasksBy } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { usePolled } from "../data/polled.ts";
import { Badge, NodeLink, Pips, type Tone } from "./common.tsx";
import { Gauges } from "./gauges.tsx";
import { plural, size } from "./text.ts";

export function NodeCards(): ReactNode {
  const cluster = useCluster();
  const tasks = tasksBy(cluster, "node");
  // The leader is reported only every ten seconds, whereas a down node is reported immediately.
  const leader = cluster.managers.find(
    ({ Leader, NodeID }) => Leader && cluster.tables.node.get(NodeID)?.state !== "down",
  )?.NodeID;
  const { answer = [], error } = usePolled<readonly NodeUsageSummary[]>("/skein/v1/usage/nodes");
  const uses = new Map(error === "" ? answer.map((use) => [use.id, use]) : []);
  return (
    <ul className="cards">
      {sortedNodes(cluster).map((node) => (
        <Card key={node.id} node={node} leads={node.id === leader} tasks={tasks.get(node.id)} use={uses.get(node.id)} />
      ))}
    </ul>
  );
}

interface CardProps {
  readonly node: LiveNode;
  readonly leads: boolean;
  readonly use: NodeUsageSummary | undefined;
  readonly tasks: readonly LiveTask[] | undefined;
}

const noTasks: readonly LiveTask[] = [];

const Card = memo(function Card({ node, leads, use, tasks = noTasks }: CardProps): ReactNode {
  return (
    <li>
      <h3>
        <NodeLink id={node.id} />
      </h3>
      <NodeState node={node} />
      <p className="soft">
        {node.isManager ? (leads ? "leader" : "manager") : "worker"} · {node.cpus} CPU · {size(node.memory)}
      </p>
      <Gauges node={node} use={node.state === "ready" ? use : undefined} />
      <p className="count">
        {plural(tasks.filter(isRunning).length, "task")} <Pips tasks={tasks} />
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
