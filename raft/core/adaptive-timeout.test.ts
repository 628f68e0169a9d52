import { expect, test } from "vitest";
import { CoreNetwork } from "../test/core-network.ts";
import { AdaptiveTimeout } from "./adaptive-timeout.ts";

const threeVoters = { voters: [1, 2, 3] };

/** Simulates heartbeats with the given gaps between them, waits `later` more ticks, and returns the timeout factor. */
function getFactorAfter(gaps: readonly number[], later = 0): number {
  const slowness = new AdaptiveTimeout({ electionTicks: 10, heartbeatTicks: 1, factorMax: 10 });
  let now = 1_000;
  slowness.recordContact(1, 1, now);
  for (const silence of gaps) {
    now += silence;
    slowness.recordContact(1, 1, now);
  }
  return slowness.factor(now + later);
}

test("does not extend timeouts when heartbeats are late by at most half the heartbeat interval", () => {
  expect(getFactorAfter(Array.from({ length: 100 }, (_, at) => 1 + (at % 6) / 10))).toBe(1);
});

test("extends timeouts only after the second long gap between heartbeats", () => {
  expect(getFactorAfter([1, 9, 1, 1])).toBe(1);
  expect(getFactorAfter([1, 9, 1, 5, 1])).toBeCloseTo(2.1, 1);
  expect(getFactorAfter([1, 5, 1, 9, 1])).toBeCloseTo(2.1, 1);
});

test("caps the timeout factor, and lowers it again over time", () => {
  expect(getFactorAfter([9, 9, 60, 60])).toBe(10);
  expect(getFactorAfter([9, 9, 60, 60], 6_000)).toBe(1);
  expect(getFactorAfter([9, 9], 600)).toBeGreaterThan(3);
  expect(getFactorAfter([9, 9], 3_000)).toBe(1);
});

test("ignores repeated outages of the link", () => {
  expect(getFactorAfter([1, 80, 1, 1, 80, 1, 1, 80])).toBe(1);
});

test("ignores the gap in heartbeats during a leader change", () => {
  const slowness = new AdaptiveTimeout({ electionTicks: 10, heartbeatTicks: 1, factorMax: 10 });
  for (let term = 1; term < 10; term += 1) slowness.recordContact(1 + (term % 2), term, term * 100);
  expect(slowness.factor(900)).toBe(1);
});

/** Creates a three-member cluster in which heartbeats from the leader (member 1) arrive only every `silence` ticks. */
function createSlowCluster(silence: number): CoreNetwork {
  const net = new CoreNetwork([1, 2, 3], threeVoters, { slownessMax: 10 });
  net.elect(1);
  for (let time = 0; time < 5; time += 1) {
    for (const id of [2, 3]) for (let tick = 1; tick < silence; tick += 1) net.core(id).tick(10);
    for (let tick = 1; tick < silence; tick += 1) net.core(1).tick(10);
    // Deliver all of the leader's queued messages at once.
    for (const id of [1, 2, 3]) net.tick(id, 1);
  }
  expect(net.core(1).soft).toEqual({ role: "leader", leader: 1 });
  net.passes = ({ from, to }) => from !== 1 && to !== 1;
  return net;
}

test("extends the election timeout when heartbeats are late", () => {
  const fastNet = createSlowCluster(1);
  fastNet.tick(2, 10);
  expect(fastNet.core(2).soft.role).toBe("pre-candidate");
  const slow = createSlowCluster(8);
  slow.tick(2, 30);
  expect(slow.core(2).soft).toEqual({ role: "follower", leader: 1 });
  slow.tick(3, 20);
  slow.core(2).campaign();
  slow.settle();
  expect([slow.core(2).soft.role, slow.core(3).soft.leader]).toEqual(["pre-candidate", 1]);
  slow.tick(3, 80);
  expect(slow.core(3).soft.role).toBe("leader");
});

test("postpones the leader's quorum check for a limited time when responses are late", () => {
  const fastNet = createSlowCluster(1);
  fastNet.tick(1, 20);
  expect(fastNet.core(1).soft.role).toBe("follower");
  const slow = createSlowCluster(8);
  slow.tick(1, 20);
  expect(slow.core(1).soft.role).toBe("leader");
  slow.tick(1, 80);
  expect(slow.core(1).soft.role).not.toBe("leader");
});

test("elects a new leader immediately when the leader process exits, even if timeouts were extended", () => {
  const net = createSlowCluster(8);
  for (const id of [2, 3]) net.core(id).suspectLeader(id - 2);
  net.tick(2, 1);
  expect(net.core(2).soft.role).toBe("leader");
});

test("replaces a lost leader in the usual time after a follower's link has flapped", () => {
  const net = createSlowCluster(1);
  const advance = (ticks: number, cutMember: number): void => {
    net.passes = ({ from, to }) => from !== cutMember && to !== cutMember;
    for (let tick = 0; tick < ticks; tick += 1) for (const id of [1, 2, 3]) net.tick(id, 1);
  };
  for (let outage = 0; outage < 4; outage += 1) {
    advance(80, 3);
    advance(40, 0);
  }
  advance(20, 1);
  expect([2, 3].map((id) => net.core(id).soft.role).sort()).toEqual(["follower", "leader"]);
});
