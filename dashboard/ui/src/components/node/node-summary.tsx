import type { ReactNode } from "react";
import type { LiveNode } from "../../../../../model/api/live.ts";
import { getSortedNodes, isRunning } from "../../data/derive.ts";
import { useCluster } from "../../data/live.ts";
import { findWorstProblem } from "../../data/problems.ts";
import { formatMemory, pluralize } from "../format.ts";
import { getManagerStatus } from "./node-status.tsx";
import { countTolerableFailures } from "./quorum.ts";

/** Summarizes the health, quorum and capacity of all nodes. */
export function NodeSummary(): ReactNode {
  const cluster = useCluster();
  const nodes = getSortedNodes(cluster);
  const readyNodes = nodes.filter(({ state }) => state === "ready");
  const activeNodes = readyNodes.filter(({ availability }) => availability === "active");
  const impairedCount = readyNodes.filter(({ id }) => findWorstProblem(cluster, id) !== undefined).length;
  const managers = nodes.filter(({ isManager }) => isManager);
  const voters = managers.filter(({ isNonVoter }) => !isNonVoter);
  const statuses = managers.map((node) => getManagerStatus(cluster, node));
  const isReachable = (node: LiveNode): boolean =>
    ["leader", "reachable"].includes(getManagerStatus(cluster, node) ?? "");
  const reachableCount = managers.filter(isReachable).length;
  const areStatusesKnown = !statuses.includes(undefined);
  const tolerableFailures = countTolerableFailures(voters.length, voters.filter(isReachable).length);
  const describeQuorum = (): string => {
    if (cluster.leaderless !== undefined) return "No leader";
    if (!areStatusesKnown) return "Checking reachability…";
    if (voters.length < managers.length) return `${managers.length - voters.length} without a vote`;
    return tolerableFailures > 0 ? `Tolerates ${pluralize(tolerableFailures, "failure")}` : "No fault tolerance";
  };
  const sum = (field: "cpus" | "memory"): number => activeNodes.reduce((total, node) => total + node[field], 0);
  return (
    <dl className="node-summary">
      <SummaryStatistic
        title="Nodes ready"
        value={`${readyNodes.length} of ${nodes.length}`}
        isBad={readyNodes.length < nodes.length}
      >
        {impairedCount > 0 ? `${impairedCount} with a problem` : `${activeNodes.length} accepting tasks`}
      </SummaryStatistic>
      <SummaryStatistic
        title="Managers reachable"
        value={`${areStatusesKnown ? reachableCount : "–"} of ${statuses.length}`}
        isBad={cluster.leaderless !== undefined || (areStatusesKnown && reachableCount < statuses.length)}
      >
        {describeQuorum()}
      </SummaryStatistic>
      <SummaryStatistic title="Capacity" value={pluralize(sum("cpus"), "CPU")}>
        {formatMemory(sum("memory"))} on active nodes
      </SummaryStatistic>
      <SummaryStatistic title="Running tasks" value={`${[...cluster.tables.task.values()].filter(isRunning).length}`}>
        {cluster.caller?.stacks === undefined ? "In all stacks" : "In your stacks"}
      </SummaryStatistic>
    </dl>
  );
}

interface SummaryStatisticProps {
  readonly title: string;
  readonly value: string;
  readonly isBad?: boolean;
  readonly children: ReactNode;
}

function SummaryStatistic({ title, value, isBad = false, children }: SummaryStatisticProps): ReactNode {
  return (
    <div>
      <dt>{title}</dt>
      <dd className={isBad ? "figure is-bad" : "figure"}>{value}</dd>
      <dd className="soft">{children}</dd>
    </div>
  );
}
