import type { RaftCore } from "../../core/raft-core.ts";
import type { Log } from "../types.ts";

/** A member campaigns within this many ticks after the leader's process exits. */
const maxJitterTicks = 4;
/** The number of ticks to wait for a campaign to finish. The value includes extra time for slow disks. */
const campaignTicks = 2;

/** Triggers an early election when the leader's process has exited. */
export class FastElection {
  /** The ID of the leader whose process has exited. Reset to 0 once a new leader is known. */
  #suspectedLeader = 0;

  /**
   * Called each time a probe finds that member `id` has exited. Each call picks a new random delay, so that members do
   * not keep campaigning at the same moment.
   */
  onPeerExit(id: number, core: Pick<RaftCore, "soft" | "suspectLeader">, log: Log): void {
    const { leader, role } = core.soft;
    if (leader !== 0) this.#suspectedLeader = 0;
    const jitter = Math.floor(Math.random() * maxJitterTicks);
    if (id === leader) {
      this.#suspectedLeader = id;
      log("info", "the leader's process has exited", { leader: id });
      core.suspectLeader(jitter);
    } else if (id === this.#suspectedLeader && (role === "pre-candidate" || role === "candidate")) {
      // The campaign has not won a quorum yet, so schedule a retry. The other members may not have detected the
      // leader's exit, or may have campaigned at the same time.
      core.suspectLeader(campaignTicks + jitter);
    }
  }
}
