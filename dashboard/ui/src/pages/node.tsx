import type { ReactNode } from "react";
import { DetailList, Heading, NotFound } from "../components/common.tsx";
import { formatLabels, formatMemory } from "../components/format.ts";
import { DrainProgress } from "../components/node/drain-progress.tsx";
import { NodeActions } from "../components/node/node-actions.tsx";
import { NodeState } from "../components/node/node-cards.tsx";
import { Outage } from "../components/node/outage.tsx";
import { TaskTable } from "../components/task/task-table.tsx";
import { Usage } from "../components/usage/usage.tsx";
import { getTasksVersion, groupTasksBy } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";

export function NodePage({ id }: { readonly id: string }): ReactNode {
  const cluster = useCluster();
  const node = cluster.tables.node.get(id);
  if (node === undefined) return <NotFound kind="node" />;
  const tasks = groupTasksBy(cluster, "node").get(id) ?? [];
  const details = {
    Role: node.isManager ? "manager" : "worker",
    Address: node.address,
    Resources: `${node.cpus} CPU, ${formatMemory(node.memory)}`,
    Engine: node.engine,
    Skein: node.skein,
    Labels: formatLabels(node.labels) || "none",
  };
  return (
    <>
      <div className="title">
        <Heading>{node.name}</Heading>
        <NodeState node={node} />
        <div className="actions">
          <NodeActions node={node} />
        </div>
      </div>
      {node.message !== "" && <p className="soft">{node.message}</p>}
      <DetailList details={details} />
      {node.availability === "drain" && <DrainProgress node={node} />}
      <Outage node={node} />
      <h2>Usage</h2>
      <Usage subject="nodes" id={id} />
      <h2>Tasks</h2>
      <TaskTable hidesNode filters={{ node: id }} version={getTasksVersion(tasks)} />
    </>
  );
}
