import { existsSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { jobLeaseMs } from "../../../model/backup/job.ts";
import { BackupNode } from "./test/node.ts";

test("stops restic when no leader polls the job, and starts the job again with the next poll", async () => {
  const node = await BackupNode.create();
  onTestFinished(() => node.close());
  const started = `${node.directory}/started`;
  node.wrapRestic(`case "$*" in *" prune") [ -e ${started} ] || { touch ${started}; exec sleep 600; };; esac`);
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const id = node.assign({ kind: "forget", snapshotIds: [] });
  const report = node.poll(id, 1);
  await vi.waitFor(() => expect(existsSync(started)).toBe(true), { timeout: 30_000 });
  await vi.advanceTimersByTimeAsync(jobLeaseMs + 1);
  expect(await report).toMatchObject({ state: "running" });
  await node.runner.idle();
  expect(await node.poll(id)).toEqual({ state: "complete" });
});
