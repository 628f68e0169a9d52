import { mkdirSync, readFileSync, renameSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { VolumesJob } from "../../../model/backup/job.ts";
import { hasMountNamespaces } from "../../../test/runner/host.ts";
import { BackupNode } from "./test/node.ts";

let node: BackupNode;
beforeEach(async () => {
  node = await BackupNode.create();
});
afterEach(() => node.close());

function createJob(): VolumesJob {
  const pause = { taskIds: [node.taskId], maxMs: 3_600_000 };
  return { kind: "volumes", volumes: [{ name: "data", tags: [] }], pause, isExclusive: true };
}

function beforePause(change: () => void): void {
  const pause = node.engine.pause.bind(node.engine);
  node.engine.pause = (id) => {
    change();
    return pause(id);
  };
}

test("does not read the files of an import again during the pause", async () => {
  node.wrapRestic(`case "$*" in *" backup "*) echo '{"message_type":"summary","snapshot_id":"0123abcd"}'; exit;; esac`);
  for (let index = 0; index < 2_100; index += 1) writeFileSync(node.path("data", `${index}`), "");
  const { ctimeMs } = statSync(node.path("data", "0"));
  expect((await node.run(createJob())).state).toBe("complete");
  expect(statSync(node.path("data", "0")).ctimeMs).toBe(ctimeMs);
});

test("makes a single pass over an unchanged volume, which still has the writes before the pause", async () => {
  writeFileSync(node.path("data", "rows"), "first");
  const { snapshotIds = [] } = await node.run(createJob());
  await node.run({ kind: "commit", snapshotIds });
  beforePause(() => writeFileSync(node.path("data", "rows"), "final"));
  const [id = ""] = (await node.run(createJob())).snapshotIds ?? [];
  expect(await node.list("first-pass")).toHaveLength(1);
  expect(await node.restic("dump", id, "/_data/rows")).toBe("final");
});

test.runIf(hasMountNamespaces)("follows no link that has replaced a directory with recent files", async () => {
  const outside = `${node.directory}/outside`;
  mkdirSync(node.path("data", "logs"));
  for (const name of ["logs/file", "-", "new\nline"]) writeFileSync(node.path("data", name), "text");
  let before = 0;
  beforePause(() => {
    renameSync(node.path("data", "logs"), outside);
    symlinkSync(outside, node.path("data", "logs"));
    before = statSync(`${outside}/file`).ctimeMs;
  });
  expect(await node.run(createJob())).toMatchObject({ state: "complete" });
  expect([statSync(`${outside}/file`).ctimeMs, readFileSync(`${outside}/file`, "utf8")]).toEqual([before, "text"]);
});
