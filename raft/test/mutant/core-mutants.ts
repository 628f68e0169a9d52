import type { Mutant } from "./mutant.ts";

/** Bugs in elections, replication, commitment and reads. */
export const coreMutants: readonly Mutant[] = [
  {
    name: "vote sent before it is saved",
    description: "The response is sent while the vote is only in memory, so a restarted member can vote again.",
    file: "core/state.ts",
    find: "state.messagesAfterSave.push(message);",
    replace: `if (message.kind === "vote-reply" && message.to !== state.id) state.messages.push(message);
      else state.messagesAfterSave.push(message);`,
  },
  {
    name: "vote saved without a sync",
    description: "Only a new term or new entries trigger a sync, so a vote alone is confirmed from the page cache.",
    file: "core/raft-core.ts",
    find: "const termOrVoteChanged = hard !== undefined && (hard.term !== this.#hard.term || hard.vote !== this.#hard.vote);",
    replace: "const termOrVoteChanged = hard !== undefined && hard.term !== this.#hard.term;",
  },
  {
    name: "append acknowledged before it is saved",
    description: "A follower acknowledges entries that are not on its disk yet, and the leader counts them as durable.",
    file: "core/state.ts",
    find: "state.messagesAfterSave.push(message);",
    replace: `if (message.kind === "append-reply" && message.to !== state.id) state.messages.push(message);
      else state.messagesAfterSave.push(message);`,
  },
  {
    name: "votes requested before the own vote is saved",
    description:
      "A candidate crashes, forgets its campaign, and campaigns again in the same term with a truncated log.",
    file: "core/state.ts",
    find: '    case "vote":\n    case "vote-reply":',
    replace: '    case "vote-reply":',
  },
  {
    name: "leader counts itself before its own save",
    description:
      "The leader counts its own copy before it is saved, so an entry commits with one durable copy too few.",
    file: "core/replicate.ts",
    find: "// Like a follower, the leader acknowledges its entries only after they are saved.",
    replace: `state.tracker.progress.get(state.id)?.advanceTo(state.log.lastIndex);
  maybeCommit(state);`,
  },
  {
    name: "older term committed by counting",
    description:
      "An entry from an earlier term commits once a majority has it, although another leader can still overwrite it.",
    file: "core/log.ts",
    find: "if (index <= this.committed || this.term(index) !== term) return false;",
    replace: "if (index <= this.committed) return false;",
  },
  {
    name: "logs compared by length before term",
    description: "A long log from an old term wins an election against a log with committed entries.",
    file: "core/log.ts",
    find: "return term > this.lastTerm || (term === this.lastTerm && index >= this.lastIndex);",
    replace: "return index > this.lastIndex || (index === this.lastIndex && term >= this.lastTerm);",
  },
  {
    name: "second vote in one term",
    description: "A member that has already voted votes for another candidate in the same term.",
    file: "core/election.ts",
    find: "const hasNoVoteOrLeader = state.vote === nobody && state.leader === nobody;",
    replace: "const hasNoVoteOrLeader = state.leader === nobody;",
  },
  {
    name: "vote forgotten on stepping down",
    description: "Becoming a follower within a term clears the vote for that term.",
    file: "core/state.ts",
    find: `  if (state.term !== term) {
    state.term = term;
    state.vote = nobody;
  }`,
    replace: `  state.term = term;
  state.vote = nobody;`,
  },
  {
    name: "vote kept into the next term",
    description: "A higher term does not clear the vote, so the member can only vote for its old candidate.",
    file: "core/state.ts",
    find: `    state.vote = nobody;
  }
  state.leader`,
    replace: `  }
  state.leader`,
  },
  {
    name: "pre-vote changes the term",
    description: "A pre-vote raises every member's term, which defeats its purpose.",
    file: "core/step.ts",
    find: `      if (message.kind === "vote") becomeFollower(state, { term: message.term, leader: nobody });
      else handleVoteRequest(state, message);
      return message.kind === "vote";`,
    replace: `      becomeFollower(state, { term: message.term, leader: nobody });
      return true;`,
  },
  {
    name: "append from a stale leader accepted",
    description: "Appends from an older term are accepted, so a deposed leader overwrites its successor's entries.",
    file: "core/step.ts",
    find: "if (message.term < state.term) {",
    replace: 'if (message.term < state.term && message.kind !== "append") {',
  },
  {
    name: "new leader without its no-op",
    description:
      "The new leader appends no entry in its term, so earlier entries stay uncommitted until a client writes.",
    file: "core/election.ts",
    find: 'appendAsLeader(state, [{ kind: "normal", data: noData }]);',
    replace: "noData.toString();",
  },
  {
    name: "match index kept from an earlier term",
    description: "A re-elected leader trusts its old match indexes, although the followers' logs were truncated since.",
    file: "core/tracker/tracker.ts",
    find: "if (id === self) newProgress.match = lastIndex;",
    replace: "newProgress.match = id === self ? lastIndex : old.match;",
  },
  {
    name: "append accepted without checking the previous term",
    description: "Only the existence of the previous entry is checked, so logs diverge below the acknowledged index.",
    file: "core/log.ts",
    find: "if (this.term(previous.index) !== previous.term) return undefined;",
    replace: "if (this.term(previous.index) === undefined) return undefined;",
  },
  {
    name: "follower truncates on a matching append",
    description: "A delayed append truncates later acknowledged entries instead of only conflicting entries.",
    file: "core/log.ts",
    find: "const firstConflict = entries.findIndex((entry) => this.term(entry.index) !== entry.term);",
    replace: "const firstConflict = entries.findIndex((entry) => entry.index > this.committed);",
  },
  {
    name: "commit index taken from a rejected append",
    description: "A follower commits up to the end of its log although that log does not match the leader's.",
    file: "core/follower.ts",
    find: "const hint = log.findConflictByTerm(Math.min(message.previousIndex, log.lastIndex), message.previousTerm);",
    replace: `log.commitTo(Math.min(message.commit, log.lastIndex));
  const hint = log.findConflictByTerm(Math.min(message.previousIndex, log.lastIndex), message.previousTerm);`,
  },
  {
    name: "heartbeat carries the commit index beyond match",
    description: "A heartbeat commits follower entries that are not known to match the leader's log.",
    file: "core/replicate.ts",
    find: "const commit = Math.min(progress.match, state.log.committed);",
    replace: "const commit = state.log.committed;",
  },
  {
    name: "late append acknowledged without being stored",
    description: "An append that starts below the commit index is ignored, but acknowledged in full.",
    file: "core/follower.ts",
    find: "acknowledge(state, message.from, log.committed);",
    replace: "acknowledge(state, message.from, message.previousIndex + message.entries.length);",
  },
  {
    name: "acknowledged save of overwritten entries",
    description: "The save of the old entries at an index completes, and the new entries count as durable (ABA).",
    file: "core/log.ts",
    find: "for (const pendingSave of this.#pendingSaves) pendingSave.last = Math.min(pendingSave.last, index - 1);",
    replace: "",
  },
  {
    name: "backoff below the match index",
    description: "A delayed rejection makes the leader resend entries that the follower has already acknowledged.",
    file: "core/tracker/progress.ts",
    find: "this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1);",
    replace: "this.next = Math.max(Math.min(rejected, hint + 1), 1);",
  },
  {
    name: "backoff too far",
    description: "After a rejection, the leader backs up one term too many and resends entries that the follower has.",
    file: "core/leader.ts",
    find: "reply.hintTerm > 0 ? state.log.findConflictByTerm(reply.hintIndex, reply.hintTerm).index : reply.hintIndex;",
    replace: "state.log.findConflictByTerm(reply.hintIndex, reply.hintTerm - 1).index;",
  },
  {
    name: "read before the first commit of the term",
    description: "A new leader serves reads at a commit index that may lag behind what its predecessor acknowledged.",
    file: "core/leader.ts",
    find: "if (!hasCommittedInTerm(state)) {",
    replace: 'if (state.role !== "leader") {',
  },
  {
    name: "read of a single voter before its first commit",
    description: "A sole voter trusts its commit index, which may be stale after a restart.",
    file: "core/leader.ts",
    find: "if (!hasCommittedInTerm(state)) {",
    replace: "if (!hasCommittedInTerm(state) && !state.tracker.singleton) {",
  },
  {
    name: "read confirmed by an older heartbeat",
    description: "A response to a heartbeat that was sent before the read request only proves past leadership.",
    file: "core/leader.ts",
    find: "state.reads.acknowledge(reply.from, reply.read);",
    replace: "state.reads.acknowledge(reply.from, state.reads.newest);",
  },
];
