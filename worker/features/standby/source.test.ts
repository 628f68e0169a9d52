import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { hasMountNamespaces } from "../../../test/runner/host.ts";
import { toContainerStatus } from "../../engine/docker/responses.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { PauseLeases } from "../../io/volumes/pause-leases.ts";
import { label } from "../../naming.ts";
import { taskWith } from "../../test/sample.ts";
import { StandbySource } from "./source.ts";

const operation = { id: "s1", names: ["data"], serviceId: "db", captureId: "c1", maxPauseMs: 60_000 };
const { signal } = new AbortController();
const starting = { Status: "starting", FailingStreak: 0 };
const healthy = { Status: "healthy", FailingStreak: 0 };
const afterPause = { Status: "unhealthy", FailingStreak: 0 };

/** Each inspection takes a minute, and returns the next of the engine's health states. The last state stays. */
async function createSource(states: readonly (typeof healthy)[]) {
  const engine = new MemoryEngine();
  const root = mkdtempSync(`${tmpdir()}/skein-source-`);
  onTestFinished(() => rmSync(root, { recursive: true }));
  engine.volumeRoot = root;
  engine.images.add("busybox:latest");
  const { spec } = taskWith("db", { Mounts: [{ Type: "volume", Source: "data", Target: "/data" }] });
  const plan = { name: "db", spec, networking: { dns: [], attachments: [] }, files: [] };
  await engine.start(await engine.create({ ...plan, labels: { [label.serviceId]: "db" } }));
  writeFileSync(`${root}/data/_data/rows`, "rows");
  let minutes = 0;
  vi.spyOn(engine, "inspect").mockImplementation(async (Id) => {
    const Health = states[Math.min(minutes++, states.length - 1)];
    engine.calls.push(Health.Status);
    return toContainerStatus({ Id, Name: "db", Config: {}, State: { Running: true, Health } });
  });
  const store = { paused: new Set<string>(), save: async () => undefined };
  const host = { engine, clock: { monotonic: () => minutes * 60_000 }, isRestoringVolume: () => false };
  return { engine, source: new StandbySource(host, new PauseLeases(engine, store, { purpose: "", limitHint: "" })) };
}

describe.runIf(hasMountNamespaces)("a refresh", () => {
  test.each([starting, afterPause])(
    "pauses a task that is $Status only after a health check has passed",
    async (state) => {
      const { engine, source } = await createSource([healthy, state, healthy]);
      await source.stage(operation, signal);
      expect((await source.capture(operation, signal)).error).toBe("");
      expect(engine.calls.join()).toMatch(new RegExp(`${state.Status}(,healthy)+,pause db,unpause db$`));
    },
  );

  test.each([
    [starting, "until its first health check has passed"],
    [afterPause, "shorten the health check's interval"],
  ])("fails with the cause when the health stays %j", async (state, message) => {
    const { source } = await createSource([state]);
    await expect(source.stage(operation, signal)).rejects.toThrow(message);
  });
});
