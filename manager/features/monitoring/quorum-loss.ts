import type { Instant } from "../../../base/clock.ts";
import type { Problem } from "../../../model/api/live.ts";

/** A loss of quorum, as observed by a manager that has no leader. */
export interface QuorumLoss {
  readonly since: Instant;
  readonly self: string;
  readonly voters: readonly { readonly name: string; readonly isReachable: boolean }[];
  /** Describes the managers that have no disk space for the Raft log. */
  readonly fullDisks: string | undefined;
  /** Whether the observer is a manager without a vote. */
  readonly isNonVoter?: boolean;
  /** Set if a restored manager has stepped down, because another manager has a newer state. */
  readonly conflict?: { readonly text: string; readonly command: string } | undefined;
}

export const quorumLoss = { id: "quorum-lost", title: "The cluster has lost quorum" } as const;

const consequence = "Tasks keep running, but services cannot be updated and tasks cannot be rescheduled.";

export function describeQuorumLoss({ since, self, voters, fullDisks, isNonVoter, conflict }: QuorumLoss): Problem {
  const problem = { ...quorumLoss, level: "error", about: { kind: "swarm", id: "", name: "managers" }, since } as const;
  if (conflict !== undefined)
    return { ...problem, cause: `${consequence} ${conflict.text}`, command: conflict.command };
  const unreachableNames = voters.filter(({ isReachable }) => !isReachable).map(({ name }) => name);
  if (isNonVoter === true && voters.length === 1 && unreachableNames.length === 1) {
    const cause = `Manager ${self} has no vote, and cannot reach the leader ${unreachableNames[0]}. ${consequence} If that server has failed and will not return soon, run on ${self}:`;
    return { ...problem, cause, command: "skein swarm failover" };
  }
  const reachableCount = voters.length - unreachableNames.length;
  const quorum = Math.floor(voters.length / 2) + 1;
  const sentences = [
    `Manager ${self} has no leader. It can reach ${reachableCount} of ${voters.length} managers, including itself, and quorum requires ${quorum}.`,
    unreachableNames.length > 0 && `Unreachable: ${unreachableNames.sort().join(", ")}.`,
    fullDisks !== undefined && `There is ${fullDisks}.`,
    consequence,
    // A manager cannot determine whether the other managers have failed or whether it has lost its own network
    // connection.
    unreachableNames.length >= quorum &&
      `If the unreachable managers are running, ${self} itself may be disconnected from the network.`,
    "On each manager, run:",
  ];
  return {
    ...problem,
    ...(unreachableNames.length >= quorum && { title: `${quorumLoss.title}, or ${self} is cut off` }),
    cause: sentences.filter((sentence) => sentence !== false).join(" "),
    command: "systemctl status skeind",
  };
}

/** Describes a leader that cannot commit, because these managers save no entries. */
export function describeHungDisks(since: Instant, names: readonly string[]): Problem {
  return {
    ...quorumLoss,
    level: "error",
    about: { kind: "swarm", id: "", name: "managers" },
    cause: `The disk on ${names.toSorted().join(", ")} is not responding, so no change can be saved. Tasks keep running, but failed tasks are not replaced. On that host, run:`,
    since,
    command: "dmesg",
  };
}
