import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { BackupNode } from "../test/node.ts";

/** Damages a repository file before the node has cached it. */
async function damageFile(kind: string, damage: (content: Buffer) => Buffer) {
  const node = await BackupNode.create();
  onTestFinished(() => node.close());
  writeFileSync(node.path("data", "rows"), "orders");
  const backUp = () => node.run({ kind: "volumes", volumes: [{ name: "data", tags: ["kept"] }] });
  await backUp();
  rmSync(`${node.directory}/state/cache`, { recursive: true });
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
