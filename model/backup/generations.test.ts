import { expect, test } from "vitest";
import type { Cluster } from "../cluster/cluster.ts";
import { completeTag, type Snapshot } from "./job.ts";
import { parseRetention } from "./retention.ts";
import {
  findBackups,
  findNewestBackup,
  formatTags,
  isFromReplacedManager,
  selectExpiredSnapshots,
} from "./stored-backup.ts";

const dayMs = 24 * 3_600_000;
const now = 100 * dayMs;
const recovered = 10 * dayMs;

function snapshot(id: string, day: number, generation?: number, clusterId = "c"): Snapshot {
  const description = { id, clusterId, generation, service: "db", slot: 1, time: day * dayMs };
  return { id, tags: [...formatTags({ ...description, isScheduled: true }, { partCount: 1 }), completeTag] };
}

const snapshots = [
  snapshot("before", 9),
  snapshot("live1", 11, recovered),
  snapshot("live2", 12, recovered),
  snapshot("stray1", 13),
  snapshot("stray2", 14),
];
const findNewest = (all: readonly Snapshot[]) => findNewestBackup(findBackups(all, "db"), 1, now)?.id;
const prune = (generation: number | undefined) =>
  selectExpiredSnapshots(snapshots, {
    clusterId: "c",
    generation,
    service: "db",
    keep: parseRetention("1l", "keep"),
    inUse: new Set(),
    now,
  });

test("selects the backup of the highest generation, although a replaced manager has made a later backup", () => {
  expect(findNewest(snapshots)).toBe("live2");
});

test("does not compare the generations of different clusters", () => {
  expect(findNewest([...snapshots, snapshot("other", 15, undefined, "d")])).toBe("other");
});

test("keeps the backups of a newer generation when a replaced manager prunes", () => {
  expect(prune(undefined)).toEqual(["before", "stray1"]);
});

test("does not let the backups of a replaced manager displace the backups of the live data", () => {
  expect(prune(recovered)).toEqual(["before", "live1", "stray1"]);
});

test("identifies the backups that a replaced manager made after the recovery", () => {
  const cluster = { id: "c", generation: { number: recovered, nodeId: "m2" } } as Cluster;
  const strays = findBackups(snapshots, "db").filter((backup) => isFromReplacedManager(backup, cluster));
  expect(strays.map(({ id }) => id)).toEqual(["stray2", "stray1"]);
});
