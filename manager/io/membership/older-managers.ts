import { wait } from "../../../base/io/wait.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getHostname } from "../../../model/node/description.ts";
import { RaftError } from "../../../raft/io/errors.ts";
import type { RaftNode, RaftStatus } from "../../../raft/io/types.ts";
import { isHealthy } from "./full-disks.ts";

/*
 * A manager of the previous version receives no entry in this version's format, so it cannot help to commit one. This
 * manager therefore acts as the leader only if a quorum of voters is upgraded. It still takes part in elections, because
 * it may be the only survivor with the last entries of an older leader.
 */

const retryMs = 200;

/** If false, the voters that have elected this manager are all upgraded. */
export function hasOlderVoter({ members }: RaftStatus): boolean {
  return members.some(({ learner, hasOlderFormat }) => !learner && hasOlderFormat === true);
}

/**
 * Resolves to true as soon as the elected manager has a quorum of upgraded voters. Until then, it passes its log and the
 * leadership on to an older voter. Resolves to false if it is no longer elected.
 */
export async function waitForUpgradedQuorum(
  raft: Pick<RaftNode, "status" | "readIndex" | "transferLeadership">,
  signal: AbortSignal,
): Promise<boolean> {
  const { term } = raft.status();
  while (raft.status().role === "leader" && raft.status().term === term) {
    try {
      // After this call, a quorum has the whole log.
      await raft.readIndex({ signal });
      const { members, matchIndexes = {} } = raft.status();
      const voters = members.filter(({ learner }) => !learner);
      if (voters.filter(isHealthy).length * 2 > voters.length) return true;
      const [successor] = voters
        .filter(({ reachable, hasOlderFormat }) => reachable === true && hasOlderFormat === true)
        .sort((left, right) => (matchIndexes[right.id] ?? 0) - (matchIndexes[left.id] ?? 0));
      if (successor !== undefined) await raft.transferLeadership(successor.id, { signal });
    } catch (error) {
      if (!(error instanceof RaftError)) throw error;
    }
    await wait(retryMs, signal);
  }
  return false;
}

/** Explains why an elected manager does not act as the leader. */
export function describeOlderVoters({ members, role }: RaftStatus, view: View): string | undefined {
  const names = [...view.nodes()]
    .filter(({ manager }) => members.some(({ id, hasOlderFormat }) => id === manager?.raftId && hasOlderFormat))
    .map(getHostname);
  if (role !== "leader" || names.length === 0) return undefined;
  return `managers with an older version of Skein cannot read the cluster state. Install the new version on ${names.sort().join(", ")}, or start the upgraded managers that are down`;
}
