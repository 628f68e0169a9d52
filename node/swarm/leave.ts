import type { Manager } from "../../manager/io/manager.ts";
import { SkeinError } from "../../model/shared/error.ts";
import type { UsedVolume } from "../../model/volume/used-volume.ts";

/** Returns Docker's error for a manager that leaves without `--force`. */
export function createManagerLeaveError(manager: Manager | undefined): SkeinError {
  const intro = "You are attempting to leave the swarm on a node that is participating as a manager. ";
  const outro =
    "The only way to restore a swarm that has lost consensus is to reinitialize it with `--force-new-cluster`. " +
    "Use `--force` to suppress this message.";
  if (manager === undefined)
    return unavailableError(`${intro}Doing so may lose the consensus of your cluster. ${outro}`);
  if (!manager.hasLeader) {
    const noLeaderMessage =
      "The swarm does not have a leader, and leaving erases this manager's copy of the swarm state. " +
      "If the other managers have removed this node, that copy is outdated: leave with `--force`, and join again. ";
    return unavailableError(`${intro}${noLeaderMessage}${outro}`);
  }
  const { id: selfId, members } = manager.raft.status();
  const voters = members.filter((member) => !member.learner);
  if (voters.length === 1 && members.length > 1) {
    const effect =
      voters[0]?.id === selfId
        ? "It is the only manager with a vote, so the swarm would lose quorum."
        : "It has no vote, so the swarm keeps its quorum.";
    return unavailableError(
      `${intro}${effect} Run \`docker node demote\` first, or use \`--force\` to ignore this message.`,
    );
  }
  // Read the disk status from the stored nodes, because a Raft follower cannot see that another manager's disk is full.
  const nodesWithFullDisk = [...manager.store.state.nodes()].filter((node) => node.fullLogDirectory !== undefined);
  const hasFullDisk = (id: number): boolean => nodesWithFullDisk.some((node) => node.manager?.raftId === id);
  // Count the leaving manager as reachable, because `formatLeaveWarning` expects that manager to be included when it
  // calculates the remaining quorum.
  const reachable = voters.filter(
    (member) => member.id === manager.options.raftId || (member.reachable !== false && !hasFullDisk(member.id)),
  ).length;
  return unavailableError(formatLeaveWarning(intro, outro, { reachable, unreachable: voters.length - reachable }));
}

/** Throws if services would have to wait for the data on this node. */
export function rejectLeaveWithData(volumes: readonly UsedVolume[]): void {
  const needed = volumes.filter(({ isNeeded }) => isNeeded);
  if (needed.length === 0) return;
  const names = needed
    .slice(0, 10)
    .map(({ name, services }) => `${name} (${services.map((service) => `service ${service}`).join(", ")})`);
  throw unavailableError(
    `This node stores the data of ${names.join(", ")}${needed.length > names.length ? " and more" : ""}. ` +
      "Move the data first with `skein service move`, or use `--force` to let the tasks wait until this host rejoins.",
  );
}

/** Returns Docker's error for a locked manager that leaves without `--force`. */
export function createLockedLeaveError(): SkeinError {
  return unavailableError(
    "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this message.",
  );
}

interface ManagerCounts {
  readonly reachable: number;
  readonly unreachable: number;
}

function formatLeaveWarning(intro: string, outro: string, { reachable, unreachable }: ManagerCounts): string {
  const losesQuorum = reachable - 2 <= unreachable;
  if (reachable === 1 && unreachable === 0) {
    return `${intro}Removing the last manager erases all current state of the swarm. Use \`--force\` to ignore this message. `;
  }
  if (!losesQuorum) return intro + outro;
  const remainingManagersText = `Removing this node leaves ${reachable - 1} managers out of ${reachable + unreachable}. `;
  return `${intro}${remainingManagersText}Without a Raft quorum your swarm will be inaccessible. ${outro}`;
}

function unavailableError(reason: string): SkeinError {
  return new SkeinError("UNAVAILABLE", { reason });
}
