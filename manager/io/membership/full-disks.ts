import type { Observation } from "../../../model/cluster/observation.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getHostname } from "../../../model/node/description.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { RaftStatus } from "../../../raft/io/types.ts";

/* Managers with no disk space for the Raft log still respond to heartbeats, but can neither vote nor store entries. */

type Members = Pick<RaftStatus, "members">;

/** Whether the member can contribute to a quorum: it is reachable and its disk is not full. */
export function isHealthy({ reachable, fullDirectory, hasOlderFormat }: RaftStatus["members"][number]): boolean {
  return reachable === true && fullDirectory === undefined && hasOlderFormat !== true;
}

/**
 * Describes the managers with full disks, including the directories and the fix. Returns undefined if there are none.
 */
export function describeFullManagers({ members }: Members, view: View): string | undefined {
  const membersWithFullDisk = members.filter(({ fullDirectory }) => fullDirectory !== undefined);
  if (membersWithFullDisk.length === 0) return undefined;
  const nodes = [...view.nodes()];
  const disks = membersWithFullDisk.map(({ id, address, fullDirectory }) => {
    const node = nodes.find(({ manager }) => manager?.raftId === id);
    return `${fullDirectory} on manager ${(node && getHostname(node)) || address}`;
  });
  return `no space left for the Raft log in ${disks.join(" and in ")}. Free disk space there; recovery is automatic`;
}

/**
 * Whether full disks prevent a quorum. Unreachable members are taken into account only on the leader, because followers
 * do not track reachability.
 */
export function isQuorumBlockedByFullDisks({ members }: Members): boolean {
  const voters = members.filter(({ learner }) => !learner);
  const votersWithSpace = voters.filter(({ fullDirectory }) => fullDirectory === undefined);
  const usableVoters = votersWithSpace.filter(({ reachable }) => reachable !== false);
  return votersWithSpace.length < voters.length && 2 * usableVoters.length <= voters.length;
}

/** Returns the status updates for the stored nodes whose `fullLogDirectory` field is out of date. */
export function getRaftLogDiskChanges({ members }: Members, view: View): readonly Observation[] {
  return [...view.nodes()].flatMap(({ id: nodeId, manager, fullLogDirectory }) => {
    const member = manager && members.find(({ id }) => id === manager.raftId);
    // Keep the last reported value for an unreachable manager.
    if (member?.reachable === false || member?.fullDirectory === fullLogDirectory) return [];
    return [{ kind: "logDisk", nodeId, fullDirectory: member?.fullDirectory } as const];
  });
}

/**
 * Fails the leader's commands while full disks prevent a quorum. Otherwise clients would time out with no explanation.
 */
export class FullDiskGuard {
  readonly #status: () => Members;
  readonly #view: () => View;
  readonly #pending = new Set<AbortController>();
  /** Raft reports every change of a disk to `check`, so commands usually need not collect the status. */
  #mayHaveFullDisks = true;

  constructor(status: () => Members, view: () => View) {
    this.#status = status;
    this.#view = view;
  }

  /** Runs `submit`. If the command cannot be committed, throws SkeinError UNAVAILABLE instead. */
  async run<Result>(submit: (signal: AbortSignal) => Promise<Result>, signal: AbortSignal): Promise<Result> {
    const disks = this.#mayHaveFullDisks ? this.#describeBlockingDisks() : undefined;
    if (disks !== undefined) throw new SkeinError("UNAVAILABLE", { reason: `failed to store the change: ${disks}` });
    const pending = new AbortController();
    // Every command passes through here, and a listener is cheaper than AbortSignal.any.
    const abort = (): void => pending.abort(signal.reason);
    if (signal.aborted) abort();
    signal.addEventListener("abort", abort, { once: true });
    this.#pending.add(pending);
    try {
      return await submit(pending.signal);
    } finally {
      signal.removeEventListener("abort", abort);
      this.#pending.delete(pending);
    }
  }

  /** Fails the pending commands if the quorum has been lost since they were submitted. */
  check(): void {
    const disks = this.#describeBlockingDisks();
    if (disks === undefined) return;
    const reason = `outcome unknown (the change may still take effect later): ${disks}`;
    for (const pending of this.#pending) pending.abort(new SkeinError("UNAVAILABLE", { reason }));
  }

  #describeBlockingDisks(): string | undefined {
    const status = this.#status();
    this.#mayHaveFullDisks = status.members.some(({ fullDirectory }) => fullDirectory !== undefined);
    return isQuorumBlockedByFullDisks(status) ? describeFullManagers(status, this.#view()) : undefined;
  }
}
