import { type Config, isJoint, listParticipants } from "../config.ts";
import { type FlowLimits, Progress } from "./progress.ts";
import { combineVoteResults, getMajorityIndex, tallyVotes, type VoteResult } from "./quorum.ts";

/** Tracks the configuration, each member's replication progress, and the votes in the current election. */
export class ProgressTracker {
  config: Config;
  progress: ReadonlyMap<number, Progress> = new Map();
  votes = new Map<number, boolean>();
  readonly #limits: FlowLimits;

  constructor(options: { readonly config: Config; readonly lastIndex: number; readonly limits: FlowLimits }) {
    this.#limits = options.limits;
    this.config = options.config;
    this.switchTo(options.config, options.lastIndex);
  }

  /**
   * Switches to a new configuration. Existing members keep their progress, and new members start at the end of the log.
   */
  switchTo(config: Config, lastIndex: number): void {
    const progress = new Map<number, Progress>();
    for (const id of listParticipants(config)) {
      const member = this.progress.get(id) ?? this.#createProgress(lastIndex);
      member.learner = config.learners.has(id);
      progress.set(id, member);
    }
    this.config = config;
    this.progress = progress;
  }

  /** Resets the votes and the progress of all members, as at the beginning of a term. */
  reset(self: number, lastIndex: number): void {
    this.votes = new Map();
    const progress = new Map<number, Progress>();
    for (const [id, old] of this.progress) {
      const newProgress = new Progress({ next: lastIndex + 1, learner: old.learner, limits: this.#limits });
      if (id === self) newProgress.match = lastIndex;
      progress.set(id, newProgress);
    }
    this.progress = progress;
  }

  /** Returns the highest index that a quorum has stored. */
  committed(): number {
    return this.getQuorumValue((id) => this.progress.get(id)?.match ?? 0);
  }

  /** Returns the highest value that a quorum has reached. `getMemberValue` returns the value for each member. */
  getQuorumValue(getMemberValue: (id: number) => number): number {
    const value = Math.min(
      getMajorityIndex(this.config.incoming, getMemberValue),
      getMajorityIndex(this.config.outgoing, getMemberValue),
    );
    return Number.isFinite(value) ? value : 0;
  }

  /** Records a member's vote, unless that member has already voted. Returns the current election result. */
  recordVote(id: number, granted: boolean): VoteResult {
    if (!this.votes.has(id)) this.votes.set(id, granted);
    return this.#tally(this.votes);
  }

  /** Returns true if a quorum has responded since `recentActive` was last cleared. */
  quorumActive(): boolean {
    const activityByMember = new Map<number, boolean>();
    for (const [id, progress] of this.progress) {
      if (!progress.learner) activityByMember.set(id, progress.recentActive);
    }
    return this.#tally(activityByMember) === "won";
  }

  get singleton(): boolean {
    return this.config.incoming.size === 1 && !isJoint(this.config);
  }

  #tally(votes: ReadonlyMap<number, boolean>): VoteResult {
    return combineVoteResults(tallyVotes(this.config.incoming, votes), tallyVotes(this.config.outgoing, votes));
  }

  #createProgress(lastIndex: number): Progress {
    const progress = new Progress({ next: Math.max(lastIndex, 1), learner: false, limits: this.#limits });
    // Treat a new member as active, or the leader might step down before the member has had a chance to respond.
    progress.recentActive = true;
    return progress;
  }
}
