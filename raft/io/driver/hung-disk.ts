import type { RaftCore } from "../../core/raft-core.ts";

/** The number of election timeouts for which the leader's disk may make no progress. */
const timeoutFactor = 3;

/**
 * Detects a leader whose disk hangs. Such a leader keeps sending heartbeats, but applies nothing. A tick counts only if
 * a quorum has saved entries that the leader has not, so the leader stays if all disks are slow or if its disk is needed
 * for a quorum. The member cannot be elected again until its disk works, because it must first save its vote.
 */
export class HungDiskDetector {
  #savedIndex = 0;
  #ticks = 0;

  /** Returns true if the leader must step down. */
  tick(core: RaftCore, electionTicks: number): boolean {
    const { savedIndex } = core;
    const isStuck = core.soft.role === "leader" && savedIndex === this.#savedIndex && core.hard.commit > savedIndex;
    this.#savedIndex = savedIndex;
    this.#ticks = isStuck ? this.#ticks + 1 : 0;
    return isStuck && this.#ticks > timeoutFactor * electionTicks * core.slowness;
  }
}
