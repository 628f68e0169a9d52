import type { Node } from "../../model/api/responses.ts";
import { declinesVote } from "../../model/shared/voter-label.ts";
import { boolFlag } from "../flag.ts";
import { getNodeName, isManager, isReachable, isVoter } from "./cluster.ts";

export const allowQuorumLossFlag = boolFlag(
  "Accept a temporary loss of quorum while a manager restarts (for clusters with one or two managers)",
);

/**
 * Returns an error message if restarting the node would cause loss of quorum. Returns undefined if the restart is safe,
 * or if the user has allowed loss of quorum.
 */
export function findRestartQuorumProblem(
  nodes: readonly Node[],
  id: string,
  allowQuorumLoss: boolean,
): string | undefined {
  const { managers, target, others, unreachable } = countManagers(nodes.filter(isVoter), id);
  // An unreachable manager is not contributing to quorum, so restarting it cannot cause loss of quorum.
  if (target === undefined || !isReachable(target) || others * 2 > managers) return undefined;
  if (unreachable !== "")
    return `restarting ${getNodeName(target)} would cause loss of quorum, because these managers are unreachable: ${unreachable}. Recover them first, or remove them with \`skein machine rm --force\``;
  if (allowQuorumLoss) return undefined;
  if (managers === 1 && nodes.filter(isManager).length === 2)
    return `${getNodeName(target)} is the only manager with a vote, so the cluster cannot be changed and failed tasks are not replaced while it restarts. Accept this with --allow-quorum-loss`;
  return `the cluster has only ${managers === 1 ? "one manager" : "two managers"}, so it has no quorum while a manager restarts. During that time, the cluster cannot be changed and failed tasks are not replaced. Use three managers, or accept this with --allow-quorum-loss`;
}

/** Returns an error message if removing the node would leave the remaining managers without quorum. */
export function findRemovalQuorumProblem(nodes: readonly Node[], id: string): string | undefined {
  const { managers, target, others, unreachable } = countManagers(nodes, id);
  // A remaining manager without a vote counts, because it receives its vote before the target leaves.
  if (target === undefined || !isVoter(target) || others * 2 > managers - 1) return undefined;
  if (managers === 1)
    return `${getNodeName(target)} is the last manager. Promote another node first. To delete the cluster, run \`skein swarm leave --force\` on the host`;
  return `removing ${getNodeName(target)} would cause loss of quorum, because these managers are unreachable: ${unreachable}. Recover or remove them first`;
}

/** Returns a copy of the nodes in which the managers in `recovering` are marked as reachable. */
export function withManagersMarkedReachable(nodes: readonly Node[], recovering: readonly Node[]): readonly Node[] {
  return nodes.map((node) =>
    node.ManagerStatus !== undefined && recovering.some(({ ID }) => ID === node.ID)
      ? { ...node, ManagerStatus: { ...node.ManagerStatus, Reachability: "reachable" } }
      : node,
  );
}

export function hasNoVoteLabel({ Spec }: Node): boolean {
  return Spec.Role === "manager" && declinesVote(Spec);
}

/** `hasNonVoter` is true if one of the managers declines its vote. */
export function describeEvenManagerCount(managers: number, hasNonVoter: boolean): string | undefined {
  if (managers % 2 === 1 || (managers === 2 && hasNonVoter)) return undefined;
  if (managers === 2)
    return "Warning: with 2 managers, the failure of either manager causes loss of quorum. Use an odd number of managers, or take the vote from one manager with `skein node promote --no-vote NODE`.";
  return `Warning: ${managers} managers tolerate no more failures than ${managers - 1}. Use an odd number of managers.`;
}

function countManagers(nodes: readonly Node[], id: string) {
  const managers = nodes.filter(isManager);
  const others = managers.filter((node) => node.ID !== id);
  return {
    managers: managers.length,
    target: managers.find((node) => node.ID === id),
    /** The number of other managers that are reachable. */
    others: others.filter(isReachable).length,
    unreachable: others
      .filter((node) => !isReachable(node))
      .map(getNodeName)
      .join(", "),
  };
}
