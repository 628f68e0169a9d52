import { Crown } from "lucide-react";
import type { ReactNode } from "react";
import type { LiveNode } from "../../../../../model/api/live.ts";
import { type Cluster, useClusterSelector } from "../../data/live.ts";
import { Badge, type Tone } from "../common.tsx";
import "./node.css";

const tonesByState: Readonly<Record<LiveNode["state"], Tone>> = {
  ready: "good",
  down: "bad",
  disconnected: "bad",
  unknown: "busy",
};

export function NodeState({ node }: { readonly node: LiveNode }): ReactNode {
  if (node.state === "ready" && node.isDiskFull) return <Badge tone="bad">disk full</Badge>;
  const condition = node.state === "ready" ? node.conditions?.[0] : undefined;
  if (condition !== undefined)
    return <Badge tone={condition.level === "error" ? "bad" : "busy"}>{condition.label}</Badge>;
  if (node.state === "ready" && node.availability !== "active") return <Badge tone="off">{node.availability}</Badge>;
  return <Badge tone={tonesByState[node.state]}>{node.state}</Badge>;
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
