import type { Change } from "../../model/cluster/view.ts";
import { getHostname } from "../../model/node/description.ts";
import type { Node } from "../../model/node/node.ts";
import { isRejoinOf } from "../../model/node/rejoin.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { isAssigned, isTerminal, type Task } from "../../model/task/task.ts";
import type { Draft } from "../store/draft.ts";
import type { PlanContext } from "./index/plan-context.ts";

/**
 * Removes the standalone containers of a down node from DNS until the node reports them again. If the host has rejoined
 * with a new ID, that report will never arrive, so the containers' addresses and networks are released too. Returns
 * false if the next cycle must continue the work.
 */
export function releaseStandaloneContainers(
  draft: Draft,
  node: Node,
  cycle: Pick<PlanContext, "now" | "budget">,
): boolean {
  const { now, budget } = cycle;
  const tasks = draft.find("task", "standalone", node.id).filter((task) => isAssigned(task) && !isTerminal(task));
  if (tasks.length === 0) return true;
  const hasRejoined = [...draft.nodes()].some((other) => isRejoinOf(other, node));
  const message = "the node rejoined the swarm with a new ID";
  for (const task of tasks.filter(({ away }) => hasRejoined || away === undefined)) {
    if (!budget.spend(task)) return false;
    const next: Task = hasRejoined
      ? { ...task, status: { ...task.status, state: "orphaned", timestamp: now, message } }
      : { ...task, away: node.status.downSince ?? now };
    draft.put("task", next);
  }
  return true;
}

/**
 * Returns the node IDs that this host had before it left the swarm and rejoined. The result is empty unless this change
 * stores the node's hostname and address for the first time.
 */
export function findReplacedIds(draft: Draft, { id, row }: Change & { table: "node" }): readonly NodeId[] {
  if (row === undefined) return [];
  const before = draft.before("node", id);
  if (before?.dataPathAddress === row.dataPathAddress && getHostname(before) === getHostname(row)) return [];
  return [...draft.nodes()].filter((other) => isRejoinOf(row, other)).map((other) => other.id);
}
