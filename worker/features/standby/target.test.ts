import { mkdtempSync, rmSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { hasMountNamespaces } from "../../../test/runner/host.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { StandbyTarget } from "./target.ts";

test("rejects a refresh if a failover could not replace the node's host path", async () => {
  const engine = new MemoryEngine();
  const operation = { names: ["/etc"], captureId: "c1", source: { volumes: [], remappedRoot: "" } };
  const opened = new StandbyTarget(engine, "s1").open(operation, new AbortController().signal);
  await expect(opened).rejects.toThrow("is a system directory");
});

test.runIf(hasMountNamespaces)("needs space for only one buffer next to the copy that it will replace", async () => {
  const engine = new MemoryEngine();
  const root = mkdtempSync(`${tmpdir()}/skein-target-`);
  onTestFinished(() => rmSync(root, { recursive: true }));
  engine.volumeRoot = root;
  const { bavail, bsize } = statfsSync(root);
  const source = { volumes: [{ labels: {}, diskBytes: 0.6 * bavail * bsize, isEmpty: false }], remappedRoot: "" };
  const open = (fields: object) =>
    new StandbyTarget(engine, "s2").open(
      { names: ["data"], captureId: "c1", source, ...fields },
      new AbortController().signal,
    );
  await expect(open({})).rejects.toThrow("not enough disk space");
  expect(await open({ seedId: "s1" })).toBe("");
});
