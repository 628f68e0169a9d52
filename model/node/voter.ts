import { declinesVote } from "../shared/voter-label.ts";
import type { Node, NodeSpec } from "./node.ts";

/** Whether the node currently counts towards quorum. */
export function isVoter({ manager }: Pick<Node, "manager">): boolean {
  return manager !== undefined && manager.isNonVoter !== true;
}

/**
 * Returns the manager that should have no vote, if any. If both managers have the label, the manager for which
 * `keepsVote` is true stays the voter.
 */
export function findNonVoter<Manager extends { readonly spec: Pick<NodeSpec, "Labels"> }>(
  managers: readonly Manager[],
  keepsVote: (manager: Manager) => boolean,
): Manager | undefined {
  if (managers.length !== 2) return undefined;
  const labeled = managers.filter(({ spec }) => declinesVote(spec));
  return labeled.find((manager) => !keepsVote(manager)) ?? labeled[0];
}
