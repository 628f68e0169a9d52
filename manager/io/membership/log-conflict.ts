import { wait } from "../../../base/io/wait.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { RaftNode, RaftStatus } from "../../../raft/io/types.ts";

/* A manager that is restored from a snapshot can be elected although another manager has a newer log. */

const learnerTimeoutMs = 2_000;
const pollMs = 20;

/**
 * Waits until each learner has accepted this leader's log, or for a short time if a learner is down. An election
 * involves no learner, so only replication can reveal that a learner has a newer log. Never rejects.
 */
export async function waitForLearners(raft: RaftNode, signal: AbortSignal): Promise<void> {
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(learnerTimeoutMs)]);
  const { commitIndex } = raft.status();
  const isPending = ({ members, matchIndexes }: RaftStatus): boolean =>
    members.some(({ id, learner }) => learner && (matchIndexes?.[id] ?? 0) < commitIndex);
  while (!deadline.aborted && isPending(raft.status())) await wait(pollMs, deadline).catch(() => undefined);
}

/** Explains the conflict and both ways out. `command` keeps the newer state. */
export function describeLogConflict(
  { conflict, members }: Pick<RaftStatus, "conflict" | "members">,
  view: View,
): { readonly text: string; readonly command: string } | undefined {
  if (conflict === undefined) return undefined;
  const [outdated, newer] = [conflict.outdatedId, conflict.newerId].map((id) => {
    const node = [...view.nodes()].find(({ manager }) => manager?.raftId === id);
    return (node && getHostname(node)) || members.find((member) => member.id === id)?.address || `${id}`;
  });
  const forceCommand = "skein swarm init --force-new-cluster";
  const isNonVoter = members.some(({ id, learner }) => id === conflict.newerId && learner);
  const command = isNonVoter ? "skein swarm failover" : forceCommand;
  const text =
    `Manager ${outdated} has an older cluster state than ${newer}, probably because its disk was restored from a snapshot. ` +
    `To continue with the newer state, run "${command}" on ${newer}. To discard the newer state, run "${forceCommand}" on ${outdated}.`;
  return { text, command };
}
