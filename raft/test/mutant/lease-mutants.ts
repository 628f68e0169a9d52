import type { Mutant } from "./mutant.ts";

/** Lease bugs. Each bug lets a deposed leader serve stale reads. */
export const leaseMutants: readonly Mutant[] = [
  {
    name: "lease not dropped on transfer",
    description: "The leader keeps serving lease reads after it has sent TimeoutNow to another member.",
    file: "core/lease.ts",
    find: "this.#isRevoked = true;",
    replace: "",
  },
  {
    name: "lease measured from the response",
    description: "The lease starts when the response arrives, so it outlasts the follower's promise.",
    file: "core/leader.ts",
    find: "if (reply.promise) state.lease.recordPromise(reply.from, reply.read);",
    replace: `if (reply.promise) {
    state.lease.recordHeartbeat(reply.read, state.now, state.now - state.options.leaseTicks);
    state.lease.recordPromise(reply.from, reply.read);
  }`,
  },
  {
    name: "lease renewed by a single response",
    description: "One member's promise renews the lease, although a majority may have elected another leader.",
    file: "core/leader.ts",
    find: "const since = tracker.getQuorumValue((id) => (id === state.id ? lease.ownPromiseAt : lease.promisedAt(id)));",
    replace: "const since = Math.max(...[...tracker.progress.keys()].map((id) => lease.promisedAt(id)));",
  },
  {
    name: "lease longer than the promise",
    description: "The lease lasts longer than the followers promised not to vote.",
    file: "core/leader.ts",
    find: "return state.now - since < options.leaseTicks;",
    replace: "return state.now - since < options.leaseTicks + options.electionTicks;",
  },
  {
    name: "lease checked at the last tick",
    description: "A stalled process still trusts its lease, because its ticks were stalled too.",
    file: "core/raft-core.ts",
    find: "state.now = Math.max(state.now, lease.now);",
    replace: "",
  },
  {
    name: "lease read before the first commit of the term",
    description: "A new leader serves lease reads at a commit index that may lag behind its predecessor's.",
    file: "core/leader.ts",
    find: "if (hasCommittedInTerm(state) && hasLease(state)) state",
    replace: "if (hasLease(state)) state",
  },
  {
    name: "restart forgets the lease promise",
    description: "A restarted member votes immediately, although it granted a lease just before it crashed.",
    file: "core/state.ts",
    find: "promiseElapsed: 0,",
    replace: "promiseElapsed: options.electionTicks,",
  },
  {
    name: "promise forgotten with the leader",
    description: "A member that moves to a later term forgets its leader, and votes despite its promise.",
    file: "core/step.ts",
    find: "if (isVoteRequest && !message.forced && isBoundByLease(state)) return;",
    replace: "if (isVoteRequest && !message.forced && state.leader !== nobody && isBoundByLease(state)) return;",
  },
  {
    name: "member campaigns despite its promise",
    description: "The promise stops a member from voting for others, but not for itself.",
    file: "core/raft-core.ts",
    find: "if (isBoundByLease(this.#state) && !this.#state.tracker.singleton) return;",
    replace: "",
  },
  {
    name: "suspected leader failure overrides the promise",
    description: "A follower campaigns as soon as its connection to the leader breaks, although it promised to wait.",
    file: "core/raft-core.ts",
    find: 'if (state.role === "leader" || state.options.leaseTicks > 0) return;',
    replace: 'if (state.role === "leader") return;\n    state.promiseElapsed = state.options.electionTicks;',
  },
];
