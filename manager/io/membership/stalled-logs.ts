import type { MonotonicTime } from "../../../base/clock.ts";
import type { Observation } from "../../../model/cluster/observation.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { RaftStatus } from "../../../raft/io/types.ts";
import { isHealthy } from "./full-disks.ts";

const stallMs = 30_000;

/**
 * Detects managers that respond to heartbeats but save no entries. The leader does this, because a process whose disk
 * hangs may be unable to report anything.
 */
export class StalledLogDetector {
  /** The members that lack committed entries, by Raft ID. */
  readonly #lags = new Map<number, { readonly index: number; readonly since: MonotonicTime }>();

  /** Returns the updates for the stored nodes whose `isLogStalled` field is out of date. */
  check(status: RaftStatus, view: View, now: MonotonicTime): readonly Observation[] {
    return [...view.nodes()].flatMap(({ id: nodeId, manager, isLogStalled = false }) => {
      const isStalled = manager !== undefined && (this.#isStalled(status, manager.raftId, now) ?? isLogStalled);
      return isStalled === isLogStalled ? [] : [{ kind: "logStall", nodeId, isStalled } as const];
    });
  }

  /** Returns undefined while the result is open, so that a new leader keeps the previous leader's result. */
  #isStalled({ members, matchIndexes, commitIndex }: RaftStatus, id: number, now: MonotonicTime): boolean | undefined {
    const index = matchIndexes?.[id] ?? commitIndex;
    if (index >= commitIndex || !members.some((member) => member.id === id && isHealthy(member))) {
      this.#lags.delete(id);
      return false;
    }
    const lag = this.#lags.get(id);
    if (lag?.index === index) return now - lag.since >= stallMs ? true : undefined;
    this.#lags.set(id, { index, since: now });
    return lag === undefined ? undefined : false;
  }
}
