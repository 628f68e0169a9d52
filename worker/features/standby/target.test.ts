import { expect, test } from "vitest";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { StandbyTarget } from "./target.ts";

test("rejects a refresh if a failover could not replace the node's volume", async () => {
  const engine = new MemoryEngine();
  engine.volumeDirectory = "/proc";
  await engine.createVolume("data", {});
  const operation = { names: ["data"], captureId: "c1", source: { volumes: [], remappedRoot: "" } };
  const opened = new StandbyTarget(engine, "s1").open(operation, new AbortController().signal);
  await expect(opened).rejects.toThrow("is a mount point");
});
