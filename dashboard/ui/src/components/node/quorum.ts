import type { Node } from "../../../../../model/api/responses.ts";
import { declinesVote } from "../../../../../model/shared/voter-label.ts";
import { pluralize } from "../format.ts";

export interface QuorumEffect {
  /** "blocked" means that the managers would reject the change. */
  readonly level: "info" | "warning" | "blocked";
  readonly text: string;
}

/** Returns how many of the reachable managers can fail before the cluster loses quorum. */
export function countTolerableFailures(managers: number, reachable: number): number {
  return reachable - getQuorum(managers);
}

function getQuorum(managers: number): number {
  return Math.floor(managers / 2) + 1;
}

const pairEffect: QuorumEffect = {
  level: "info",
  text: "The cluster will have two managers, and one of them will have no vote. That manager has a copy of the cluster state, and can take over if the other manager is lost.",
};

/** Whether the next manager would be the second. The dashboard gives that manager no vote. */
export function isNextManagerNonVoter(nodes: readonly Node[]): boolean {
  const managers = nodes.filter(({ Spec }) => Spec.Role === "manager");
  return managers.length === 1 && !managers.some(({ Spec }) => declinesVote(Spec));
}

/** Describes the quorum after a node has been promoted, or has joined as a manager. */
export function describePromotion(nodes: readonly Node[]): QuorumEffect {
  if (nodes.filter(({ Spec }) => Spec.Role === "manager").length === 1) return pairEffect;
  const voters = listVoters(nodes);
  return describeQuorum(voters.length + 1, voters.filter(isReachable).length + 1);
}

/** Describes the quorum after a demotion, using the same rules as the managers' `validateDemotion`. */
export function describeDemotion(nodes: readonly Node[], id: string): QuorumEffect {
  if (nodes.filter(({ Spec }) => Spec.Role === "manager").length <= 1)
    return { level: "blocked", text: "This node is the last manager. Promote another node first." };
  if (!listVoters(nodes).some(({ ID }) => ID === id))
    return { level: "info", text: "The node has not become an active manager yet, so the quorum does not change." };
  const remainingVoters = listVoters(nodes).filter(({ ID }) => ID !== id);
  const reachable = remainingVoters.filter(isReachable).length;
  const hasNonVoter = remainingVoters.length === 2 && remainingVoters.some(({ Spec }) => declinesVote(Spec));
  if (countTolerableFailures(remainingVoters.length, reachable) >= 0)
    return hasNonVoter ? pairEffect : describeQuorum(remainingVoters.length, reachable);
  const names = remainingVoters
    .filter((node) => !isReachable(node))
    .map(({ ID, Description }) => Description.Hostname ?? ID);
  const cause =
    names.length === 0
      ? "no other node has become an active manager yet. Wait until the promoted nodes are reachable"
      : `these managers are unreachable: ${names.join(", ")}. Recover or demote them first`;
  return { level: "blocked", text: `The cluster would lose quorum, because ${cause}.` };
}

function describeQuorum(managers: number, reachable: number): QuorumEffect {
  const tolerableFailures = countTolerableFailures(managers, reachable);
  const sentences = [
    `The cluster will have ${pluralize(managers, "manager")}, with a quorum of ${getQuorum(managers)}.`,
    reachable < managers && `Only ${reachable} of them will be reachable.`,
    tolerableFailures > 0
      ? `It will tolerate the failure of ${pluralize(tolerableFailures, "manager")}.`
      : "If any of the reachable managers fails, running tasks continue, but the cluster cannot be changed.",
    managers % 2 === 0 && `${managers} managers tolerate no more failures than ${managers - 1}, so use an odd number.`,
  ];
  return {
    level: tolerableFailures > 0 && managers % 2 === 1 ? "info" : "warning",
    text: sentences.filter(Boolean).join(" "),
  };
}

/** Excludes recently demoted nodes, which are about to lose their vote. Includes a manager without a vote, because every change of a pair gives it one. */
function listVoters(nodes: readonly Node[]): readonly Node[] {
  return nodes.filter(({ Spec, ManagerStatus }) => Spec.Role === "manager" && ManagerStatus !== undefined);
}

function isReachable({ ManagerStatus }: Node): boolean {
  return ManagerStatus?.Reachability === "reachable";
}
