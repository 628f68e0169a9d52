import type { MonotonicTime } from "../../../base/clock.ts";
import type { MonitorStatus } from "../../io/monitor.ts";

/**
 * Detects a leader that cannot commit, because a disk that is needed for quorum hangs. Such a leader stays the leader,
 * and cannot store the node condition that reports other hung disks.
 */
export class StalledCommitDetector {
  #stall: { readonly index: number; readonly since: MonotonicTime } | undefined;

  /** Returns the time since which the leader has applied none of its pending entries. */
  check({ role, appliedIndex, lastEntry }: MonitorStatus, now: MonotonicTime): MonotonicTime | undefined {
    const isWaiting = role === "leader" && appliedIndex < lastEntry.index;
    if (isWaiting && this.#stall?.index === appliedIndex) return this.#stall.since;
    this.#stall = isWaiting ? { index: appliedIndex, since: now } : undefined;
    return undefined;
  }
}
