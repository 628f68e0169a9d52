import { Plus } from "lucide-react";
import type { ReactNode } from "react";
import type { LiveNode } from "../../../../model/api/live.ts";
import { NodeLink } from "../components/common.tsx";
import { formatMemory, pluralize } from "../components/format.ts";
import { AddNodeDialog } from "../components/node/add-node.tsx";
import { NodeActions } from "../components/node/node-actions.tsx";
import { useNodeUsage } from "../components/node/node-cards.tsx";
import { NodeRole, NodeState } from "../components/node/node-status.tsx";
import { NodeSummary } from "../components/node/node-summary.tsx";
import { Problems } from "../components/problem/problems.tsx";
import { Table } from "../components/table.tsx";
import { DialogButton } from "../components/ui/dialog-button.tsx";
import { PageHeader } from "../components/ui/layout.tsx";
import { Gauges } from "../components/usage/gauges.tsx";
import { getSortedNodes, groupTasksBy, isRunning } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { usePermission } from "../data/permission.ts";

export function NodesPage(): ReactNode {
  const cluster = useCluster();
  const isAdmin = usePermission("admin");
  const tasks = groupTasksBy(cluster, "node");
  const usage = useNodeUsage();
  const renderRow = (node: LiveNode): ReactNode => (
    <tr key={node.id} className="node-row">
      <th scope="row">
        <NodeLink id={node.id} />
        <small>{node.address}</small>
      </th>
      <td className="node-status">
        <NodeState node={node} />
      </td>
      <td>
        <NodeRole node={node} />
      </td>
      <td className="node-workload">
        {pluralize(tasks.get(node.id)?.filter(isRunning).length ?? 0, "task")}
        <small>
          {pluralize(node.cpus, "CPU")}, {formatMemory(node.memory)}
        </small>
      </td>
      <td className="node-usage">
        <Gauges node={node} usage={node.state === "ready" ? usage.get(node.id) : undefined} />
      </td>
      <td className="node-versions">
        {node.skein && `Skein ${node.skein}`}
        <small>{node.engine && `Docker ${node.engine}`}</small>
      </td>
      {isAdmin && (
        <td className="actions">
          <NodeActions node={node} isCompact />
        </td>
      )}
    </tr>
  );
  const columns = { Node: "3fr", Status: "11rem", Role: "7.5rem", Workload: "8rem", Usage: "14rem", Versions: "3fr" };
  return (
    <>
      <PageHeader
        title="Nodes"
        description="The hosts of the cluster. Managers store its state, and all nodes can run tasks."
      >
        {isAdmin && (
          <DialogButton
            className="primary"
            label="Add node"
            icon={Plus}
            renderDialog={(close) => <AddNodeDialog onClose={close} />}
          />
        )}
      </PageHeader>
      {cluster.isLoaded && <NodeSummary />}
      <Problems about={[...cluster.tables.node.keys()]} />
      <Table
        columns={isAdmin ? { ...columns, Actions: "3.5rem" } : columns}
        rows={getSortedNodes(cluster)}
        renderRow={renderRow}
        empty={cluster.isLoaded ? "No nodes." : "Loading…"}
      />
    </>
  );
}
