import { type Instant, never } from "../../base/clock.ts";
import { getMinimum } from "../../base/collections.ts";
import {
  type ConditionKind,
  conditionKinds,
  conditionRules,
  findCondition,
  type NodeCondition,
} from "../../model/node/condition.ts";
import type { Node } from "../../model/node/node.ts";
import { getServingService } from "../../model/release/hold.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { isTerminal } from "../../model/task/task.ts";
import { getNodeQuarantineReason } from "../../scheduler/placeholder-node.ts";
import type { Draft } from "../store/draft.ts";
import { collectEvidence, type Evidence, listEvidenceExpiries } from "./condition-evidence.ts";
import type { PlanContext } from "./index/plan-context.ts";
import { getEvacuationTime } from "./reconcile/evacuation.ts";

/** While a task waits for `skein.lost-after`, its node is checked at this interval, because the label may change. */
const recheckMs = 10_000;

/**
 * Stores each node's conditions in its row. A condition depends on the reports of other nodes, so storing the result
 * lets the scheduler and the reconcilers read a single row, and react to a change of that row.
 */
export function trackConditions(draft: Draft, { clusterIndex, now }: PlanContext): void {
  const nodes = [...clusterIndex.fleet.nodes()].filter((node) => getNodeQuarantineReason(node) === undefined);
  const connectedCount = nodes.filter(({ status }) => status.state !== "down").length;
  const evidenceByKind = Map.groupBy(collectEvidence(nodes, now), ({ kind }) => kind);
  const conditionsByNode = new Map<Node, readonly NodeCondition[]>();
  for (const kind of conditionKinds) {
    const affected = evidenceByKind.get(kind) ?? [];
    const affectedCount = affected.filter(({ node }) => node.status.state !== "down").length;
    const isWidespread = isWidespreadFault(kind, affectedCount, connectedCount);
    for (const evidence of affected) {
      const condition = buildCondition(evidence, isWidespread, now);
      conditionsByNode.set(evidence.node, [...(conditionsByNode.get(evidence.node) ?? []), condition]);
    }
  }
  for (const node of nodes) {
    const conditions = conditionsByNode.get(node);
    if (isSame(conditions, node.conditions)) continue;
    // The index holds the row as it was before its commit, so its version may be outdated.
    const { conditions: _, ...rest } = draft.node(node.id) ?? node;
    draft.put("node", conditions === undefined ? rest : { ...rest, conditions });
  }
}

/** Whether so many nodes have a condition that its cause is probably not one node, and moving tasks gains nothing. */
function isWidespreadFault(kind: ConditionKind, affectedCount: number, connectedCount: number): boolean {
  const { evacuates, cannotStopTasks } = conditionRules[kind];
  // A node detects its own hang. A network fault between two nodes, in contrast, could be the fault of either node.
  if (cannotStopTasks === true && affectedCount === 1 && connectedCount === 2) return false;
  return evacuates !== undefined && affectedCount * 2 >= connectedCount;
}

function buildCondition(
  { kind, node, detail, isConfirmed }: Evidence,
  isWidespread: boolean,
  now: Instant,
): NodeCondition {
  const previous = node.conditions?.find((condition) => condition.kind === kind);
  // After a cluster-wide fault, the nodes report their recovery one by one. Restart the delay, so that the last node
  // does not lose its tasks in that moment.
  const isEscalating = isConfirmed && !isWidespread && previous?.state !== "active" && previous?.state !== "pending";
  const restartsDelay = isEscalating && conditionRules[kind].evacuates !== undefined;
  const since = previous === undefined || restartsDelay ? now : Math.min(previous.since, now);
  // A node that has lost its session too needs no further proof, and a flapping link may be down only briefly.
  const wasProven = previous?.state === "active" || (isWidespread && previous?.state === "widespread");
  const isProven = isConfirmed && (node.status.state === "down" || wasProven);
  if (!isProven && now < since + conditionRules[kind].delayMs) return { kind, since, detail, state: "pending" };
  if (!isConfirmed) return { kind, since, detail, state: "unconfirmed" };
  return { kind, since, detail, state: isWidespread ? "widespread" : "active" };
}

/** Returns the next time at which the node's conditions or their effects change without a new report. */
export function getNextConditionCheck(draft: Draft, nodeId: NodeId, now: Instant): Instant {
  const node = draft.node(nodeId);
  if (node?.conditions === undefined) return never;
  const times = [
    ...node.conditions.map(({ kind, since }) => since + conditionRules[kind].delayMs),
    ...listEvidenceExpiries(node),
    ...listEvacuationTimes(draft, node).map((at) => (at === never ? at : Math.min(at, now + recheckMs))),
  ];
  return getMinimum(times.filter((at) => at > now));
}

function listEvacuationTimes(draft: Draft, node: Node): readonly Instant[] {
  if (findCondition(node, ({ evacuates }) => evacuates !== undefined) === undefined) return [];
  return draft.tasksOfNode(node.id).map((task) => {
    const service = isTerminal(task) ? undefined : draft.service(task.serviceId);
    return service === undefined ? never : getEvacuationTime(task, node, getServingService(service), draft);
  });
}
