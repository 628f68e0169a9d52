import type { MonotonicTime } from "../../../base/clock.ts";
import type { Observation } from "../../../model/cluster/observation.ts";
import type { View } from "../../../model/cluster/view.ts";
import { isDownOrLocked } from "../../../model/node/node.ts";
import type { RaftStatus } from "../../../raft/io/types.ts";

/** Far longer than a slow write or an election, neither of which should raise an alert. */
const stallMs = 30_000;

/**
 * Detects managers that are up but save no entries. The leader does this, because a process whose disk
 * hangs may be unable to report anything.
 */
export class StalledLogDetector {
  /** The members that lack committed entries, by Raft ID. */
  readonly #lags = new Map<number, { readonly index: number; readonly since: MonotonicTime }>();
  /** A member that cannot receive still sends vote requests, so it appears reachable most of the time. */
  readonly #unreachableAt = new Map<number, MonotonicTime>();

  /** Returns the updates for the stored nodes whose `isLogStalled` or `isRaftBlocked` field is out of date. */
  check(status: RaftStatus, view: View, now: MonotonicTime): readonly Observation[] {
    for (const { id, reachable } of status.members) if (reachable !== true) this.#unreachableAt.set(id, now);
    for (const [id, at] of this.#unreachableAt) if (now - at >= stallMs) this.#unreachableAt.delete(id);
    return [...view.nodes()].flatMap((node) => {
      const { id: nodeId, manager, isLogStalled = false, isRaftBlocked = false } = node;
      const isUnreachable = manager !== undefined && this.#unreachableAt.has(manager.raftId);
      const isOffline = isUnreachable && isDownOrLocked(node);
      if (isOffline) this.#lags.delete(manager.raftId);
      const isStalled = manager !== undefined && !isOffline && this.#isStalled(status, manager.raftId, now);
      if (isStalled === undefined) return [];
      const isBlocked = isStalled && (isUnreachable || isRaftBlocked);
      if (isStalled === isLogStalled && isBlocked === isRaftBlocked) return [];
      return [{ kind: "logStall", nodeId, isStalled, isBlocked } as const];
    });
  }

  /** Returns undefined while the result is open, so that a new leader keeps the previous leader's result. */
  #isStalled({ members, matchIndexes, commitIndex }: RaftStatus, id: number, now: MonotonicTime): boolean | undefined {
    const index = matchIndexes?.[id] ?? commitIndex;
    const isExpectedToSave = members.some(
      (member) => member.id === id && member.fullDirectory === undefined && member.hasOlderFormat !== true,
    );
    if (index >= commitIndex || !isExpectedToSave) {
      this.#lags.delete(id);
      return false;
    }
    const lag = this.#lags.get(id);
    if (lag?.index === index) return now - lag.since >= stallMs ? true : undefined;
    this.#lags.set(id, { index, since: now });
    return lag === undefined ? undefined : false;
  }
}
