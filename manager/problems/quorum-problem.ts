import type { Instant } from "../../base/clock.ts";
import type { Problem } from "../../model/api/live.ts";
import { getNodeArgument } from "../../model/node/argument.ts";
import { formatHostnames, getHostname } from "../../model/node/description.ts";
import { isDownOrLocked, type Node } from "../../model/node/node.ts";
import { isVoter } from "../../model/node/voter.ts";
import { checkTwoManagers, chooseNodeArgument, type TwoManagersAdvice } from "../../model/shared/node-advice.ts";
import { declinesVote } from "../../model/shared/voter-label.ts";

const about = { kind: "swarm", id: "", name: "managers" } as const;

/** Reports a cluster with several managers that tolerates no further failure. */
export function findQuorumProblems(nodes: readonly Node[], now: Instant): readonly Problem[] {
  const managers = nodes.filter(isVoter);
  if (managers.length < 3) return [...findTwoManagersProblems(nodes, managers), ...findWaitingVoters(nodes)];
  const unavailable = managers.filter(
    (node) => isDownOrLocked(node) || node.fullLogDirectory !== undefined || node.isLogStalled === true,
  );
  const [availableCount, quorum] = [managers.length - unavailable.length, Math.floor(managers.length / 2) + 1];
  const [first] = unavailable;
  if (first === undefined || availableCount > quorum) return [];
  // A promotion alone never helps, because the unavailable manager still counts towards the size of the quorum.
  const fix = `bring ${formatHostnames(unavailable)} back`;
  return [
    {
      id: "quorum",
      level: "error",
      about,
      title: "One more manager failure will cause loss of quorum",
      cause: `${availableCount} of ${managers.length} managers are available, and quorum requires ${quorum}: ${fix}`,
      since: Math.max(...managers.map(({ status }) => status.downSince ?? 0)) || now,
      command: `skein node inspect --pretty ${getNodeArgument(first, nodes)}`,
    },
  ];
}

/** Reports three or more managers that still have a single voter, because a manager without a vote is down. */
function findWaitingVoters(nodes: readonly Node[]): readonly Problem[] {
  const managers = nodes.filter(({ spec, manager }) => spec.Role === "manager" && manager !== undefined);
  const down = managers.filter((node) => !isVoter(node) && isDownOrLocked(node));
  const [first] = down;
  if (managers.length < 3 || first === undefined) return [];
  return [
    {
      id: "waiting-voters",
      level: "warning",
      about,
      title: `Only one of ${managers.length} managers has a vote`,
      cause: `the other managers receive their votes together: bring ${formatHostnames(down)} back, or replace it`,
      since: first.status.downSince ?? first.meta.updatedAt,
      command: `skein node inspect --pretty ${getNodeArgument(first, nodes)}`,
    },
  ];
}

function findTwoManagersProblems(nodes: readonly Node[], managers: readonly Node[]): readonly Problem[] {
  const advice = findTwoManagersAdvice(nodes);
  if (advice === undefined) return [];
  const { cause, fix, command } = advice;
  const since = Math.max(0, ...managers.map(({ meta }) => meta.updatedAt));
  const title = "The cluster has two managers";
  return [{ id: "two-managers", level: "warning", about, title, cause: `${cause}: ${fix}`, since, command }];
}

export function findTwoManagersAdvice(nodes: readonly Node[]): TwoManagersAdvice | undefined {
  if (nodes.filter(({ spec }) => spec.Role === "manager").length !== 2) return undefined;
  const hostnames = nodes.map(getHostname);
  return checkTwoManagers(
    nodes.map((node) => ({
      name: chooseNodeArgument(node.id, getHostname(node), hostnames),
      isManager: node.spec.Role === "manager",
      declinesVote: declinesVote(node.spec),
      isReady: node.status.state === "ready",
      createdAt: node.meta.createdAt,
    })),
  );
}
