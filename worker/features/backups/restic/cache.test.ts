import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { BackupNode } from "../test/node.ts";

async function damageFile(kind: string, damage: (content: Buffer) => Buffer, { isCached = false } = {}) {
  const node = await BackupNode.create();
  onTestFinished(() => node.close());
  writeFileSync(node.path("data", "rows"), "orders");
  const backUp = () => node.run({ kind: "volumes", volumes: [{ name: "data", tags: ["kept"] }] });
  await backUp();
  if (!isCached) rmSync(`${node.directory}/state/cache`, { recursive: true });
  const file = `${node.repository}/${kind}/${readdirSync(`${node.repository}/${kind}`)[0]}`;
  const content = readFileSync(file);
  const replace = (bytes: Buffer) => {
    rmSync(file);
    writeFileSync(file, bytes);
  };
  replace(damage(Buffer.from(content)));
  return { node, backUp, repair: () => replace(content) };
}

test.each([
  ["corrupt", (content) => content.fill("X", 100, 108)],
  ["truncated", (content) => content.subarray(0, 100)],
])("lists a %s snapshot again after it was repaired on the target", async (_, damage) => {
  const { node, repair } = await damageFile("snapshots", damage);
  expect(await node.list("kept")).toEqual([]);
  repair();
  expect(await node.list("kept")).toHaveLength(1);
});

test("backs up again after an index file was repaired on the target", async () => {
  const { backUp, repair } = await damageFile("index", (content) => content.fill("X", 100, 108));
  expect(await backUp()).toMatchObject({ state: "failed" });
  repair();
  expect(await backUp()).toMatchObject({ state: "complete" });
});

test("does not complete a backup while the cache hides a damaged index, and completes it after rebuild-index", async () => {
  const { node, backUp } = await damageFile("index", (content) => content.fill("X", 100, 108), { isCached: true });
  const { snapshotIds } = await backUp();
  expect(await node.run({ kind: "commit", snapshotIds })).toMatchObject({
    state: "failed",
    error: expect.stringMatching(/<index.*invalid data returned/),
  });
  await node.restic("rebuild-index");
  expect(await node.run({ kind: "commit", snapshotIds, readsBack: true, checksRepository: true })).toMatchObject({
    state: "complete",
    isIntact: true,
  });
});
