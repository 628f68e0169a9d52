import { conditionRules, getConditions, getEffects, type NodeCondition } from "./condition.ts";
import type { Node } from "./node.ts";

export function formatCause({ kind, detail }: NodeCondition): string {
  return `${conditionRules[kind].label}: ${detail}`;
}

/** Describes the condition and its current effect. */
export function formatCondition(node: Node, condition: NodeCondition): string {
  const isLogFull = condition.kind === "disk-full" && node.fullLogDirectory !== undefined;
  const quorumNote = isLogFull ? ", and this manager does not count towards quorum" : "";
  return [formatCause(condition), describeEffect(node, condition)].filter(Boolean).join("; ") + quorumNote;
}

export function formatConditions(node: Node): readonly string[] {
  return getConditions(node).map((condition) => formatCondition(node, condition));
}

/** Returns the node's user-facing status message, including its conditions. */
export function formatStatusMessage(node: Node): string {
  return [node.status.message, ...formatConditions(node)].filter(Boolean).join("; ");
}

function describeEffect(node: Node, condition: NodeCondition): string | undefined {
  if (getEffects(node, { ...condition, state: "active" }).evacuates !== undefined) {
    if (condition.state === "widespread") return "no tasks move, because at least half of the nodes are affected";
    if (condition.state === "unconfirmed") return "no tasks move, because no healthy node confirms the fault";
    return "stateless tasks move to other nodes that can run them";
  }
  const { lastResortFor, isAvoided } = getEffects(node, condition);
  if (lastResortFor !== undefined) return "the node gets only the tasks that no other node can run";
  return isAvoided && "new tasks prefer other nodes";
}
