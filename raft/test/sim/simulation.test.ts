import { createHash } from "node:crypto";
import { afterAll, describe, expect, test } from "vitest";
import { soakSize } from "../soak.ts";
import type { Counts } from "./counts.ts";
import { simulate } from "./simulation.ts";
import { Summary } from "./summary.ts";

const seedsPerTest = 50;
const seeds = soakSize({ sample: 50, full: 500 });
/**
 * The fraction of `minimumCounts` that this run must reach. A small run uses 10% of the seeds but must reach only 5% of
 * the counts, because counts vary more with few seeds.
 */
const share = soakSize({ sample: 0.05, full: 1 });
const chunks = Array.from({ length: seeds / seedsPerTest }, (_, at) => ({
  from: at * seedsPerTest + 1,
  to: (at + 1) * seedsPerTest,
}));

/**
 * The minimum count of each event over 500 seeds. These minimums ensure that the simulation does not pass merely
 * because nothing happened.
 */
const minimumCounts: Omit<Record<keyof Counts, number>, "simulatedMs" | "recoveryMs"> = {
  acknowledged: 20_000,
  failedWrites: 5_000,
  unknownWrites: 500,
  quorumReads: 10_000,
  leaseReads: 3_000,
  elections: 1_500,
  leaderChanges: 700,
  crashes: 2_000,
  newLeaderCrashes: 200,
  blackouts: 100,
  tornWrites: 300,
  restarts: 4_000,
  rollOvers: 5_000,
  partitions: 1_000,
  oneWayPartitions: 500,
  isolatedLeaders: 100,
  minorityLeaders: 500,
  messages: 500_000,
  lost: 10_000,
  duplicated: 10_000,
  delayed: 10_000,
  snapshotsTaken: 5_000,
  snapshotsSent: 1_000,
  snapshotsInstalled: 700,
  snapshotsLost: 50,
  changesProposed: 3_000,
  changesApplied: 2_000,
  jointChanges: 1_000,
  learnersAdded: 500,
  leadersRemoved: 200,
  transfers: 1_000,
  slowDisks: 500,
  fullDisks: 500,
  stepDowns: 100,
  drifts: 3_000,
  pauses: 2_000,
  cpuStalls: 10_000,
  suspicions: 500,
  traps: 500,
};

describe(`${seeds} seeds`, () => {
  const summary = new Summary();

  test.each(chunks)(
    "upholds Raft's safety properties and converges for seeds $from to $to",
    ({ from, to }) => {
      for (let seed = from; seed <= to; seed += 1) summary.add(simulate(seed));
      expect(summary.seeds).toBe(to);
    },
    300_000,
  );

  test("exercises every kind of event often enough", () => {
    const tooRare = Object.entries(minimumCounts).filter(
      ([name, count]) => summary.counts[name as keyof Counts] < count * share,
    );
    expect(tooRare).toEqual([]);
    expect([...summary.sizes.keys()].sort()).toEqual([1, 2, 3, 4, 5, 6, 7]);
  });

  afterAll(() => {
    expect(summary.profiles.size).toBe(7);
  });
});

test.each([1, 6, 16, 18])("reproduces the same events for seed %i", (seed) => {
  const digest = (): { readonly text: string; readonly hash: number } => {
    const text = createHash("sha256");
    const { hash } = simulate(seed, { onEvent: (line) => text.update(line) });
    return { text: text.digest("hex"), hash };
  };
  const first = digest();
  expect(digest()).toEqual(first);
  // Observing the events does not change the run.
  expect(simulate(seed).hash).toBe(first.hash);
});

test("produces different runs for different seeds", () => {
  expect(simulate(1).hash).not.toBe(simulate(2).hash);
});
