import { expect, test } from "vitest";
import { getProbeAddress, LivenessTracker, silenceMs } from "./liveness.ts";

/** Returns the round-trip time of a probe that is sent now, or undefined if the probe is lost. */
type Link = (now: number) => number | undefined;

/** Simulates the prober. Returns each change of node 1's state, as the time and the silence or "lossy". */
function run(durationMs: number, link: Link, nodeCount = 1) {
  const tracker = new LivenessTracker();
  tracker.watch(new Set(Array.from({ length: nodeCount }, (_, index) => index + 1)), 0);
  const changes: [number, number | "lossy"][] = [];
  const responses: { nodeIndex: number; sequence: number; at: number }[] = [];
  let probes = 0;
  let lossyAt: number | undefined;
  for (let now = 0; now < durationMs; now = tracker.wakeAt) {
    for (const { nodeIndex, sequence } of responses.splice(0, responses.findLastIndex(({ at }) => at <= now) + 1))
      tracker.recordResponse(nodeIndex, sequence);
    for (const probe of tracker.takeDueProbes(now)) {
      probes += 1;
      const delayMs = link(now);
      if (delayMs !== undefined) responses.push({ ...probe, at: now + delayMs });
    }
    if (tracker.lossy.includes(1)) lossyAt ??= now;
    const state = tracker.silent.get(1) ?? (tracker.lossy.includes(1) ? "lossy" : 0);
    if (state !== (changes.at(-1)?.[1] ?? 0)) changes.push([now, state]);
  }
  return { changes, probes, lossyAt };
}

function loseRandomly(rate: number, untilMs = Number.POSITIVE_INFINITY, seed = 1): Link {
  let state = seed;
  return (now) => {
    state = (state * 48_271) % 2_147_483_647; // The Park-Miller pseudorandom number generator.
    return now < untilMs && state / 2_147_483_647 < rate ? undefined : 1;
  };
}

test("finds a node unresponsive within four seconds, and does not count the outage as packet loss", () => {
  expect(run(90_000, (now) => (now > 0 && now < 30_000 ? undefined : 1)).changes).toEqual([
    [4_000, 2_000],
    [8_000, 6_000],
    [12_000, 10_000],
    [22_000, 20_000],
    [31_000, 0],
  ]);
});

test.each<[string, Link]>([
  ["an interruption of 1.5 seconds every minute", (now) => (now % 60_000 < 1_500 ? undefined : 1)],
  ["a round-trip time of 1.5 seconds", () => 1_500],
  ["1% packet loss", loseRandomly(0.01)],
])("reports nothing for %s", (_, link) => {
  expect(run(3_600_000, link).changes).toEqual([]);
});

test("reports 20% packet loss within 45 seconds, and until the loss ends", () => {
  const { changes } = run(700_000, loseRandomly(0.2, 600_000));
  expect(changes.map(([, state]) => state)).toEqual(["lossy", 0]);
  expect(changes[0]?.[0]).toBeLessThan(45_000);
  expect(changes[1]?.[0]).toBeGreaterThan(600_000);
});

test("usually reports a loss of 30% in each direction within ten seconds", () => {
  const times = Array.from({ length: 100 }, (_, index) => {
    const { changes } = run(60_000, loseRandomly(1 - 0.7 ** 2, undefined, 1_000_003 * (index + 1)));
    return changes.find(([, state]) => state === "lossy")?.[0] ?? Number.POSITIVE_INFINITY;
  });
  expect(times.filter((at) => at <= 10_000).length).toBeGreaterThan(80);
});

test("reports a link that is down for eight of twelve seconds at its second outage, and for a minute afterwards", () => {
  const { changes } = run(200_000, (now) => (now > 0 && now < 48_000 && now % 12_000 < 8_000 ? undefined : 1));
  const lossyTimes = changes.filter(([, state]) => state === "lossy").map(([at]) => at);
  expect(lossyTimes[0]).toBeLessThan(22_000);
  expect(changes.at(-1)).toEqual([expect.toSatisfy((at) => at > 96_000 && at < 105_000), 0]);
});

test("reports a flapping link within four seconds of the start of its second outage, wherever that falls between two probes", () => {
  for (let startMs = 10_000; startMs < 12_000; startMs += 100) {
    const link: Link = (now) => (now >= startMs && (now - startMs) % 12_000 < 8_000 ? undefined : 1);
    const lossyAfterMs = (run(40_000, link).lossyAt ?? 0) - startMs;
    expect(lossyAfterMs).toBeGreaterThan(12_000);
    expect(lossyAfterMs).toBeLessThanOrEqual(16_000);
  }
});

test.each<[string, Link]>([
  ["two outages in two minutes", (now) => (now > 0 && now % 120_000 < 8_000 ? undefined : 1)],
  ["a late start and one outage", (now) => (now < 40_000 && now % 30_000 < 8_000 ? undefined : 1)],
])("does not count %s as packet loss", (_, link) => {
  expect(run(600_000, link).changes.filter(([, state]) => state === "lossy")).toEqual([]);
});

test("does not count a stall of this process as silence", () => {
  const tracker = new LivenessTracker();
  tracker.watch(new Set([1]), 0);
  for (const now of [0, 60_000]) tracker.takeDueProbes(now);
  expect(tracker.silent.size).toBe(0);
});

test("keeps the probe rate low in a healthy cluster of any size", () => {
  expect(run(60_000, () => 1, 4).probes).toBe(4 * 30);
  expect(run(60_000, () => 1, 1_000).probes).toBe(2_000);
});

test("probes a node early on request, and stops probing a node that is no longer watched", () => {
  const tracker = new LivenessTracker();
  tracker.watch(new Set([1, 2, 3]), 0);
  for (const { nodeIndex, sequence } of tracker.takeDueProbes(0)) tracker.recordResponse(nodeIndex, sequence);
  tracker.watch(new Set([1, 2]), 100);
  tracker.probeNow(new Set([2, 3]), 100);
  expect(tracker.takeDueProbes(100)).toEqual([{ nodeIndex: 2, sequence: 2 }]);
});

test("probes the last address of a node's mesh subnet", () => {
  expect([3, 259].map((index) => getProbeAddress("10.200.0.0/16", index))).toEqual(["10.200.3.255", "10.201.3.255"]);
});

test.each([
  [false, 1, 2],
  [true, 2, 2],
  [false, 2, 4],
  [true, 3, 4],
])("reports isInMinority as %s when %i of %i other nodes are silent", (expected, silentCount, length) => {
  const tracker = new LivenessTracker();
  tracker.watch(new Set(Array.from({ length }, (_, index) => index)), 0);
  for (let now = 0; now < silenceMs.lost; now = tracker.wakeAt)
    for (const { nodeIndex, sequence } of tracker.takeDueProbes(now))
      if (nodeIndex >= silentCount) tracker.recordResponse(nodeIndex, sequence);
  expect(tracker.isInMinority).toBe(expected);
});
