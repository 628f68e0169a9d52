import { Crown } from "lucide-react";
import type { ReactNode } from "react";
import type { LiveNode } from "../../../../../model/api/live.ts";
import { type Cluster, useClusterSelector } from "../../data/live.ts";
import { findWorstProblem, getProblemState } from "../../data/problems.ts";
import { Badge } from "../common.tsx";
import { LinkedBadge } from "../problem/problems.tsx";
import "./node.css";

/** Only the managers decide that a node is unhealthy. A problem that leaves the node working does not hide a drain. */
export function NodeState({ node: { id, state, availability } }: { readonly node: LiveNode }): ReactNode {
  const problem = useClusterSelector((cluster) => findWorstProblem(cluster, id));
  const isInactive = state === "ready" && availability !== "active";
  if (problem !== undefined && (problem.state !== undefined || !isInactive))
    return <LinkedBadge problem={problem}>{getProblemState(problem)}</LinkedBadge>;
  if (isInactive) return <Badge tone="off">{availability}</Badge>;
  return <Badge tone={state === "ready" ? "good" : "busy"}>{state}</Badge>;
}

/** Returns undefined for a worker, and until the leader has reported the manager's state. */
export function getManagerStatus(
  { managers }: Cluster,
  node: LiveNode,
): "leader" | "reachable" | "unreachable" | undefined {
  const manager = node.isManager ? managers.find(({ NodeID }) => NodeID === node.id) : undefined;
  if (manager === undefined) return undefined;
  // The reported manager status can be stale, because it is updated only every ten seconds. Node failures are reported
  // immediately. However, a manager can be reachable while its node is down, for example if only its Docker Engine has
  // failed.
  if (manager.Leader && node.state !== "down") return "leader";
  return manager.Reachable ? "reachable" : "unreachable";
}

export function NodeRole({ node }: { readonly node: LiveNode }): ReactNode {
  const status = useClusterSelector((cluster) => getManagerStatus(cluster, node));
  if ((node.role === "manager") !== node.isManager)
    return <Badge tone="busy">{node.isManager ? "demoting" : "promoting"}</Badge>;
  if (status === "leader")
    return (
      <span className="node-role">
        <Crown /> leader
      </span>
    );
  return (
    <span className="node-role">
      {node.isNonVoter ? "manager (no vote)" : node.role}
      {status === "unreachable" && <span className="node-unreachable">unreachable</span>}
    </span>
  );
}
