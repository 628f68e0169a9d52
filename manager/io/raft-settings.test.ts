import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { getEntriesPerSnapshot } from "./raft-options.ts";
import { startManager } from "./test/single-manager.ts";

test("takes snapshots at the interval in the current swarm spec", async () => {
  const snapshots: unknown[] = [];
  const taken = Promise.withResolvers<void>();
  const { manager, close } = await startManager((_level, message, fields) => {
    if (message !== "took a snapshot") return;
    snapshots.push(fields);
    taken.resolve();
  });
  try {
    expect(snapshots).toEqual([]);
    const { meta, spec } = assertPresent(manager.store.state.cluster(), "the cluster object");
    const changed = { ...spec, Raft: { ...spec.Raft, SnapshotInterval: 1 } };
    const command = { kind: "updateCluster", version: meta.version, spec: changed } as const;
    await manager.leading().submit(command, AbortSignal.timeout(10_000));
    await taken.promise;
  } finally {
    await close();
  }
});

test("increases the default snapshot interval when the state exceeds 16 MiB", () => {
  const mebibyte = 1024 * 1024;
  expect(getEntriesPerSnapshot(10_000, 15 * mebibyte)).toBe(10_000);
  expect(getEntriesPerSnapshot(10_000, 160 * mebibyte)).toBe(100_000);
  expect(getEntriesPerSnapshot(500, 160 * mebibyte)).toBe(500);
});
