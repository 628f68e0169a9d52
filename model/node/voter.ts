import type { Node, NodeSpec } from "./node.ts";

/**
 * Node label: `false` takes the vote from one of two managers. Two voters lose quorum when either fails, whereas one
 * voter keeps its quorum without the other manager. With any other number of managers, all managers vote.
 */
export const voterLabel = "skein.voter";

/** Whether the node currently counts towards quorum. */
export function isVoter({ manager }: Pick<Node, "manager">): boolean {
  return manager !== undefined && manager.isNonVoter !== true;
}

export function declinesVote({ Labels }: Pick<NodeSpec, "Labels">): boolean {
  return Labels[voterLabel] === "false";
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

/** Explains why a node cannot become a manager without a vote, given the number of other managers. */
export function findNoVoteProblem(otherManagers: number): string | undefined {
  if (otherManagers === 1) return undefined;
  return otherManagers === 0
    ? "--no-vote needs another manager, because the only manager always votes"
    : `--no-vote is for the second of two managers, but the cluster would have ${otherManagers + 1} managers, which all vote: omit the flag`;
}
