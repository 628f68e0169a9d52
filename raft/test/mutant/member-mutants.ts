import type { Mutant } from "./mutant.ts";

/** Bugs in quorums, membership changes, snapshots and compaction. */
export const memberMutants: readonly Mutant[] = [
  {
    name: "joint election won by the union",
    description: "A majority of the union of both voter sets elects a leader, even without a majority in each set.",
    file: "core/tracker/tracker.ts",
    find: "return combineVoteResults(tallyVotes(this.config.incoming, votes), tallyVotes(this.config.outgoing, votes));",
    replace: `return combineVoteResults(tallyVotes(new Set([...this.config.incoming, ...this.config.outgoing]), votes),
      tallyVotes(new Set(), votes));`,
  },
  {
    name: "joint commit by the union",
    description: "A majority of the union of both voter sets commits an entry, even without a majority in each set.",
    file: "core/tracker/tracker.ts",
    find: "getMajorityIndex(this.config.incoming, getMemberValue),",
    replace: "getMajorityIndex(new Set([...this.config.incoming, ...this.config.outgoing]), getMemberValue),",
  },
  {
    name: "joint commit by the incoming voters alone",
    description: "The outgoing voters are ignored in a joint configuration.",
    file: "core/tracker/tracker.ts",
    find: "getMajorityIndex(this.config.outgoing, getMemberValue),",
    replace: "getMajorityIndex(new Set(), getMemberValue),",
  },
  {
    name: "learners counted in the commit quorum",
    description: "Replicas on learners count toward the quorum.",
    file: "core/tracker/tracker.ts",
    find: "getMajorityIndex(this.config.incoming, getMemberValue),",
    replace: "getMajorityIndex(new Set([...this.config.incoming, ...this.config.learners]), getMemberValue),",
  },
  {
    name: "votes of learners and non-members counted",
    description: "All responses count toward the majority, including those from learners and removed members.",
    file: "core/tracker/quorum.ts",
    find: `  for (const id of voters) {
    const vote = votes.get(id);`,
    replace: `  for (const id of [...voters, ...[...votes.keys()].filter((each) => !voters.has(each))].slice(-voters.size)) {
    const vote = votes.get(id);`,
  },
  {
    name: "half is a majority when committing",
    description: "With an even number of voters, half of them are treated as a majority.",
    file: "core/tracker/quorum.ts",
    find: "return indexes[indexes.length - (Math.floor(indexes.length / 2) + 1)] ?? 0;",
    replace: "return indexes[Math.floor(indexes.length / 2)] ?? 0;",
  },
  {
    name: "half is a majority when electing",
    description: "With an even number of voters, each half can elect its own leader.",
    file: "core/tracker/quorum.ts",
    find: "const requiredVoteCount = Math.floor(voters.size / 2) + 1;",
    replace: "const requiredVoteCount = Math.ceil(voters.size / 2);",
  },
  {
    name: "change accepted while another is pending",
    description: "Two changes are pending at once, so two majorities may not overlap.",
    file: "core/propose.ts",
    find: "if (state.pendingChangeIndex > state.log.applied) {",
    replace: "if (state.pendingChangeIndex < 0) {",
  },
  {
    name: "new leader forgets the pending change",
    description: "A leader that is elected during a change accepts the next change immediately.",
    file: "core/election.ts",
    find: "state.pendingChangeIndex = state.log.lastIndex;",
    replace: "state.pendingChangeIndex = 0;",
  },
  {
    name: "leader applies a change when it appends it",
    description:
      "The leader uses the new configuration from the proposal on, but the followers only from the commit on.",
    file: "core/propose.ts",
    find: "state.pendingChangeIndex = firstIndex + at;",
    replace: `state.pendingChangeIndex = firstIndex + at;
    const early = changeConfig(state.tracker.config, proposal.change);
    if (early.kind === "config" && !isJoint(early.config) && !isJoint(state.tracker.config)) {
      state.tracker.switchTo(early.config, state.log.lastIndex);
    }`,
  },
  {
    name: "campaign with a committed change not applied",
    description: "A member campaigns with the old voter set while the other members already use the new set.",
    file: "core/election.ts",
    find: `if (state.role === "leader" || !isPromotable(state) || hasUnappliedChange(state)) return;`,
    replace: `if (state.role === "leader" || !isPromotable(state)) return;
  hasUnappliedChange(state);`,
  },
  {
    name: "removed voter stays in the quorum",
    description: "A removal deletes the member's address but keeps it in the voter set.",
    file: "core/config.ts",
    find: "  draft.incoming.delete(id);\n",
    replace: "",
  },
  {
    name: "snapshot over a newer log",
    description: "A delayed snapshot replaces a newer log, so the commit index moves backwards.",
    file: "core/follower.ts",
    find: "if (snapshot.index <= log.committed) return false;",
    replace: `if (snapshot.index <= log.committed) {
    log.restore(snapshot);
    tracker.switchTo(fromConfigState(snapshot.config), log.lastIndex);
    return true;
  }`,
  },
  {
    name: "snapshot drops the entries after it",
    description: "A snapshot that matches the log still discards the acknowledged entries after it.",
    file: "core/follower.ts",
    find: "if (log.term(snapshot.index) === snapshot.term) {",
    replace: "if (log.term(snapshot.index) === -1) {",
  },
  {
    name: "ignored snapshot acknowledged to the end of the log",
    description: "An ignored snapshot is acknowledged with the last index, so a conflicting tail counts as replicated.",
    file: "core/follower.ts",
    find: "acknowledge(state, message.from, restored ? state.log.lastIndex : state.log.committed);",
    replace: "acknowledge(state, message.from, restored ? state.log.lastIndex : state.log.lastIndex);",
  },
  {
    name: "configuration of the snapshot ignored",
    description: "A member that restores a snapshot keeps its previous configuration.",
    file: "core/follower.ts",
    find: "tracker.switchTo(fromConfigState(snapshot.config), log.lastIndex);",
    replace: "fromConfigState(snapshot.config);",
  },
  {
    name: "commit index in a vote rejection ignored",
    description:
      "A leader that crashes right after its removal rejects all votes but cannot be elected, so the cluster stalls.",
    file: "core/election.ts",
    find: 'if (state.role !== "leader" && commitTerm > 0 && state.log.term(commit) === commitTerm) state.log.commitTo(commit);',
    replace:
      'if (state.role !== "leader" && commitTerm > 0 && state.log.term(commit) === -1) state.log.commitTo(commit);',
  },
  {
    name: "commit index in a vote rejection not verified",
    description: "A candidate commits the index from a rejection although it has a different entry there.",
    file: "core/election.ts",
    find: "state.log.term(commit) === commitTerm",
    replace: "state.log.term(commit) !== undefined",
  },
  {
    name: "wrong term at the beginning of the log",
    description: "Compaction records the last entry's term for the entry before the first index.",
    file: "core/log.ts",
    find: "this.#base = { index, term };",
    replace: "this.#base = { index, term: this.lastTerm };",
  },
  {
    name: "log begins one entry early after a restore",
    description: "After a snapshot, every entry's index is off by one.",
    file: "core/log.ts",
    find: "this.#base = { index: snapshot.index, term: snapshot.term };",
    replace: "this.#base = { index: snapshot.index - 1, term: snapshot.term };",
  },
  {
    name: "applied while a snapshot waits to be installed",
    description: "Entries after a snapshot are applied before the snapshot has been restored.",
    file: "core/log.ts",
    find: "return !this.restoring && !this.#applyPaused && this.applying < this.#getLastApplicableIndex(applyUnsaved);",
    replace: "return !this.#applyPaused && this.applying < this.#getLastApplicableIndex(applyUnsaved);",
  },
];
