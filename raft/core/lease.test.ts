import { expect, test } from "vitest";
import { CoreNetwork, createCore } from "../test/core-network.ts";
import type { Message } from "./types.ts";

const threeVoters = { voters: [1, 2, 3] };
const leaseTicks = 7;

/**
 * Creates a three-member cluster with leases enabled and member 1 as leader. Members do not vote right after startup,
 * so the clock is advanced past that period.
 */
function createLedCluster(): CoreNetwork {
  const net = new CoreNetwork([1, 2, 3], threeVoters, { leaseTicks });
  for (const core of net.cores.values()) advanceTicks(core, 10);
  net.elect(1);
  expect(net.core(1).soft.role).toBe("leader");
  return net;
}

function advanceTicks(core: { tick(randomizedTimeout: number): void }, ticks: number): void {
  for (let tick = 0; tick < ticks; tick += 1) core.tick(19);
}

/** Requests a lease read when the leader's clock shows `now`. The clock showed 10 ticks at the time of the election. */
function leaseRead(net: CoreNetwork, now: number): readonly number[] {
  net.reads.length = 0;
  net.seen.length = 0;
  net.core(1).read(1, { lease: true, now });
  net.settle();
  return net.reads.map((read) => read.index);
}

function heartbeats(net: CoreNetwork): readonly Message[] {
  return net.seen.filter((message) => message.kind === "heartbeat");
}

test("serves a read without contacting other members while the lease is valid", () => {
  const net = createLedCluster();
  net.tick(1, 1);
  net.passes = () => false;
  expect(leaseRead(net, 11 + leaseTicks - 0.1)).toEqual([2]);
  expect(heartbeats(net)).toEqual([]);
});

test("starts the lease when the heartbeat is sent, not when the response arrives", () => {
  const net = createLedCluster();
  const leader = net.core(1);
  leader.tick(19);
  const sent = leader.ready();
  // The responses arrive five ticks late.
  leader.tick(19, 16);
  for (const message of sent.messages) net.core(message.to).step(message);
  net.passes = ({ kind }) => kind !== "heartbeat";
  net.settle();
  net.passes = () => false;
  expect(leaseRead(net, 11 + leaseTicks)).toEqual([]);
  expect(heartbeats(net)).toHaveLength(2);
});

test("lets the lease expire when time passes, even if no ticks run", () => {
  const net = createLedCluster();
  net.tick(1, 1);
  net.passes = () => false;
  expect(leaseRead(net, 11 + leaseTicks)).toEqual([]);
});

test("grants a lease only when a quorum of members has leases enabled", () => {
  const net = createLedCluster();
  net.passes = ({ kind }) => kind !== "heartbeat-reply";
  net.tick(1, 1);
  const read = net.seen.findLast((message) => message.kind === "heartbeat-reply")?.read ?? 0;
  const response = { kind: "heartbeat-reply", from: 2, to: 1, term: net.core(1).hard.term, read } as const;
  expect(leaseRead(net, 11)).toEqual([]);
  net.core(1).step({ ...response, promise: false });
  expect(leaseRead(net, 11)).toEqual([]);
  net.core(1).step({ ...response, promise: true });
  expect(leaseRead(net, 11)).toEqual([2]);
});

test("revokes the lease for the rest of the term after sending TimeoutNow", () => {
  const net = createLedCluster();
  net.tick(1, 1);
  net.passes = ({ kind }) => kind !== "timeout-now";
  net.core(1).transferLeadership(2);
  net.settle();
  net.tick(1, 10);
  expect(net.core(1).transferee).toBe(0);
  net.passes = () => false;
  expect(leaseRead(net, 21)).toEqual([]);
  expect(heartbeats(net)).toHaveLength(2);
});

test("denies votes on a follower until the lease granted by that follower expires", () => {
  const net = createLedCluster();
  net.tick(1, 1);
  const follower = net.core(2);
  // A late response to an old pre-vote moves the member to a later term.
  follower.step({ kind: "pre-vote-reply", from: 3, to: 2, term: 9, reject: true, commit: 0, commitTerm: 0 });
  follower.step({ kind: "vote", from: 3, to: 2, term: 10, lastIndex: 9, lastTerm: 9, forced: false });
  expect(follower.hard).toMatchObject({ term: 9, vote: 0 });
  advanceTicks(follower, 10);
  follower.step({ kind: "vote", from: 3, to: 2, term: 10, lastIndex: 9, lastTerm: 9, forced: false });
  expect(follower.hard).toMatchObject({ term: 10, vote: 3 });
});

test("grants no votes for one election timeout after startup", () => {
  const core = createCore(2, threeVoters, { leaseTicks });
  const request = { from: 3, to: 2, term: 2, lastIndex: 9, lastTerm: 1 } as const;
  advanceTicks(core, 9);
  core.step({ kind: "pre-vote", ...request, forced: false });
  core.campaign();
  expect(core.hasReady()).toBe(false);
  core.step({ kind: "vote", ...request, forced: true });
  expect(core.hard.vote).toBe(3);
});

test("rejects a lease duration that is equal to or longer than the election timeout", () => {
  expect(() => createCore(1, threeVoters, { leaseTicks: 10 })).toThrow("leaseTicks must be less than electionTicks");
});
