import type { ReactNode } from "react";
import { getSortedNodes, isRunning } from "../../data/derive.ts";
import { useCluster } from "../../data/live.ts";
import { formatMemory, pluralize } from "../format.ts";
import { getManagerStatus } from "./node-status.tsx";
import { countTolerableFailures } from "./quorum.ts";

/** Summarizes the health, quorum and capacity of all nodes. */
export function NodeSummary(): ReactNode {
  const cluster = useCluster();
  const nodes = getSortedNodes(cluster);
  const ready = nodes.filter(({ state }) => state === "ready");
  const active = ready.filter(({ availability }) => availability === "active");
  const statuses = nodes.filter(({ isManager }) => isManager).map((node) => getManagerStatus(cluster, node));
  const reachable = statuses.filter((status) => status === "leader" || status === "reachable").length;
  const isKnown = !statuses.includes(undefined);
  const tolerated = countTolerableFailures(statuses.length, reachable);
  const describeQuorum = (): string => {
    if (cluster.leaderless !== undefined) return "No leader";
    if (!isKnown) return "Checking reachability…";
    return tolerated > 0 ? `Tolerates ${pluralize(tolerated, "failure")}` : "No fault tolerance";
  };
  const sum = (field: "cpus" | "memory"): number => active.reduce((total, node) => total + node[field], 0);
  return (
    <dl className="node-summary">
      <Figure title="Nodes ready" value={`${ready.length} of ${nodes.length}`} isBad={ready.length < nodes.length}>
        {active.length} accepting tasks
      </Figure>
      <Figure
        title="Managers reachable"
        value={`${isKnown ? reachable : "–"} of ${statuses.length}`}
        isBad={cluster.leaderless !== undefined || (isKnown && reachable < statuses.length)}
      >
        {describeQuorum()}
      </Figure>
      <Figure title="Capacity" value={pluralize(sum("cpus"), "CPU")}>
        {formatMemory(sum("memory"))} on active nodes
      </Figure>
      <Figure title="Running tasks" value={`${[...cluster.tables.task.values()].filter(isRunning).length}`}>
        {cluster.caller?.stacks === undefined ? "In all stacks" : "In your stacks"}
      </Figure>
    </dl>
  );
}

interface FigureProps {
  readonly title: string;
  readonly value: string;
  readonly isBad?: boolean;
  readonly children: ReactNode;
}

function Figure({ title, value, isBad = false, children }: FigureProps): ReactNode {
  return (
    <div>
      <dt>{title}</dt>
      <dd className={isBad ? "figure is-bad" : "figure"}>{value}</dd>
      <dd className="soft">{children}</dd>
    </div>
  );
}
