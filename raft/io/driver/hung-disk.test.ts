import { expect, onTestFinished, test } from "vitest";
import type { RaftCore } from "../../core/raft-core.ts";
import { bytes, eventually, TestCluster } from "../../test/cluster.ts";
import { realFiles } from "../files.ts";
import { HungDiskDetector } from "./hung-disk.ts";

test("steps down when the leader's fdatasync hangs, and catches up when it returns", async () => {
  const cluster = await TestCluster.create();
  const repair = Promise.withResolvers<void>();
  onTestFinished(async () => {
    repair.resolve();
    await cluster.close();
  });
  let disk = Promise.resolve();
  const fdatasync = (file: number): Promise<void> => disk.then(() => realFiles.fdatasync(file));
  const member = await cluster.bootstrap({ files: { ...realFiles, fdatasync } });
  const otherMembers = [await cluster.join(), await cluster.join()];
  disk = repair.promise;
  await expect(member.running.propose(bytes("stuck"))).rejects.toMatchObject({ code: "OUTCOME_UNKNOWN" });
  const next = await cluster.leader();
  expect(otherMembers).toContain(next);
  const index = await next.running.propose(bytes("during"));
  expect(next.running.status().matchIndexes?.[member.id]).toBeLessThan(index);
  expect(next.running.status().matchIndexes?.[next.id]).toBe(index);
  repair.resolve();
  await eventually(() => member.recorder.values.includes("during"), "the member to catch up");
  expect(member.recorder.values).toEqual(["stuck", "during"]);
});

test.each([
  ["no quorum is ahead of its disk", () => ({ savedIndex: 5, hard: { commit: 5 } })],
  ["its slow disk makes progress", (tick: number) => ({ savedIndex: Math.floor(tick / 25), hard: { commit: 99 } })],
])("keeps the leader while %s", (_title, getState) => {
  const detector = new HungDiskDetector();
  for (let tick = 0; tick < 200; tick += 1)
    expect(detector.tick({ soft: { role: "leader" }, slowness: 1, ...getState(tick) } as RaftCore, 10)).toBe(false);
});
