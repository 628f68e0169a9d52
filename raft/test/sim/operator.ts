import type { RaftCore } from "../../core/raft-core.ts";
import type { ConfigChange, MemberChange } from "../../core/types.ts";
import type { SimContext } from "./context.ts";
import type { FaultIntervals } from "./fault-profile.ts";
import type { Member } from "./member.ts";
import type { Process } from "./process.ts";
import { leaveJoint } from "./requests.ts";

/**
 * Simulates an operator who changes membership, transfers leadership and takes snapshots. Also injects spurious
 * connection failure reports.
 */
export class Operator {
  readonly #context: SimContext;
  readonly #members: readonly Member[];

  constructor(context: SimContext, members: readonly Member[]) {
    this.#context = context;
    this.#members = members;
  }

  begin(): void {
    this.#schedulePeriodically("change", (process) => this.change(process));
    this.#schedulePeriodically("transfer", (process) => this.#transfer(process));
    this.#schedulePeriodically("snapshot", (process) => process.takeSnapshotIfDue(1));
    this.#schedulePeriodically("spuriousReport", (process) => this.#reportSpuriousFailure(process));
  }

  /** Proposes a random membership change, or proposes leaving the joint configuration. */
  change(process: Process): void {
    const { core } = process;
    const { counts } = this.#context;
    if (core.soft.role !== "leader") return;
    const change = core.config.outgoing.length > 0 ? leaveJoint : this.#drawChange(core);
    counts.changesProposed += 1;
    process.write({
      proposal: { kind: "change", change },
      value: "",
      respond: (outcome) => {
        if (outcome !== "ok") return;
        counts.changesApplied += 1;
        if (change.transition !== "auto" || change.changes.length > 1) counts.jointChanges += 1;
        if (change.changes.some(({ kind }) => kind === "add-learner")) counts.learnersAdded += 1;
      },
    });
  }

  #drawChange(core: RaftCore): ConfigChange {
    const { random } = this.#context;
    const count = random.chance(0.4) ? 2 + random.below(2) : 1;
    const changes = Array.from({ length: count }, () => this.#drawSingle(core));
    return { transition: random.pick(["auto", "auto", "implicit", "explicit"] as const) ?? "auto", changes };
  }

  #drawSingle(core: RaftCore): MemberChange {
    const { random } = this.#context;
    const id = 1 + random.below(this.#members.length);
    const kinds = ["add-voter", "add-voter", "add-learner", "remove"] as const;
    const kind = random.pick(kinds) ?? "add-voter";
    // Usually keep at least two voters, or the cluster would spend much of the run without a quorum.
    const hasFewVoters = core.config.voters.length <= 2 && core.config.voters.includes(id);
    return { kind: hasFewVoters && random.chance(0.8) ? "add-voter" : kind, id, address: "" };
  }

  #transfer(process: Process): void {
    const { random, counts } = this.#context;
    if (process.core.soft.role !== "leader") return;
    const to = 1 + random.below(this.#members.length);
    counts.transfers += 1;
    this.#context.note("transfers leadership to", process.id, to);
    process.input(() => process.core.transferLeadership(to));
  }

  /**
   * Simulates a false alarm: either reports to a member that a connection has broken, or makes the member start an
   * election.
   */
  #reportSpuriousFailure(process: Process): void {
    const { random, counts } = this.#context;
    const peerId = 1 + random.below(this.#members.length);
    if (process.core.soft.role === "leader") {
      process.input(() => process.core.reportUnreachable(peerId));
    } else if (random.chance(0.2)) {
      process.input(() => process.core.campaign());
    } else if (random.chance(0.3)) {
      counts.suspicions += 1;
      process.input(() => process.core.suspectLeader(random.below(5)));
    }
  }

  #schedulePeriodically(kind: keyof FaultIntervals, act: (process: Process) => void): void {
    const { queue, profile, random } = this.#context;
    const mean = profile.intervals[kind];
    if (!Number.isFinite(mean)) return;
    const next = (): void =>
      queue.after(1 + random.below(mean * 2), () => {
        if (!this.#context.faultsEnabled) return;
        // Prefer to pick a leader, because a follower would reject most of these actions.
        const running = this.#members.filter(({ process, paused }) => process !== undefined && !paused);
        const leaders = running.filter(({ process }) => process?.core.soft.role === "leader");
        const member = random.pick(leaders.length > 0 && random.chance(0.8) ? leaders : running);
        if (member?.process !== undefined) act(member.process);
        next();
      });
    next();
  }
}
