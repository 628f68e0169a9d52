import { mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { BackupNode } from "../test/node.ts";

test("creates a repository with a single fast key, which plain restic opens", async () => {
  const node = await BackupNode.create();
  onTestFinished(() => node.close());
  rmSync(node.repository, { recursive: true });
  mkdirSync(node.access.targetUrl, { recursive: true });
  const report = await node.run({ kind: "volumes", volumes: [{ name: "data", tags: ["service=db"] }] });
  const keys = readdirSync(`${node.repository}/keys`).map((id) =>
    readFileSync(`${node.repository}/keys/${id}`, "utf8"),
  );
  expect(keys.map((key) => JSON.parse(key))).toMatchObject([{ N: 1_024, p: 1 }]);
  expect(await node.restic("list", "snapshots")).toContain(report.snapshotIds?.[0]);
});
